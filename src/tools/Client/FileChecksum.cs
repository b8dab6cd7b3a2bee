using System;
using System.IO;
using System.Linq;
using System.Security.Cryptography;

namespace Hexad.Client;

/// <summary>
/// A file whose format has no room for a checksum, which is in <c>.NAME.sum</c> beside it. That is deleted before the file changes, and
/// written afterwards. A file without one counts as intact, so a power failure never looks like damage.
/// </summary>
public static class FileChecksum
{
    private const string Extension = ".sum";

    public static string ChecksumFileOf(string file) => Path.Join(Path.GetDirectoryName(file), $".{Path.GetFileName(file)}{Extension}");

    /// <summary>Like <see cref="MachineDirectory.Write"/>.</summary>
    public static void Write(string file, string text)
    {
        if (!Files.Exists(file) || Files.ReadAllText(file) != text || IsDamaged(file)) DeleteChecksum(file);
        MachineDirectory.Write(file, text);
        Adopt(file);
    }

    public static void Delete(string file)
    {
        DeleteChecksum(file);
        MachineDirectory.Delete(file);
    }

    /// <summary>Gives a file a checksum unless it has one.</summary>
    public static void Adopt(string file)
    {
        if (!Files.Exists(ChecksumFileOf(file))) MachineDirectory.Write(ChecksumFileOf(file), ChecksumOf(file));
    }

    /// <summary>Whether a file has a checksum, and is missing or differs from it. Another process may be replacing the file.</summary>
    public static bool IsDamaged(string file)
    {
        string checksumFile = ChecksumFileOf(file);
        try
        {
            if (!Files.Exists(checksumFile)) return false;
            string stored = Files.ReadAllText(checksumFile);
            return (!Files.Exists(file) || ChecksumOf(file) != stored) && Files.ReadAllText(checksumFile) == stored;
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }

    /// <summary>The names of the damaged files of a directory.</summary>
    public static string[] DamagedIn(string folder) =>
    [
        .. Files.ListFiles(folder).Where(static file => Path.GetExtension(file) == Extension)
            .Select(static file => Path.GetFileNameWithoutExtension(file).TrimStart('.'))
            .Where(name => IsDamaged(Path.Join(folder, name))).Order(StringComparer.Ordinal),
    ];

    private static string ChecksumOf(string file) => Convert.ToHexStringLower(SHA256.HashData(Files.ReadAllBytes(file))) + "\n";

    private static void DeleteChecksum(string file)
    {
        if (Files.Exists(ChecksumFileOf(file))) MachineDirectory.Delete(ChecksumFileOf(file));
    }
}
