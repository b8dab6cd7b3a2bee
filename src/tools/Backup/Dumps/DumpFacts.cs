using System;
using System.IO;
using Hexad.Client;
using Hexad.Core;
using Hexad.Persistence.Aof;
using Hexad.Persistence.Rdb;

namespace Hexad.Backup;

/// <summary>Reads what a dump says about itself, without loading its keys.</summary>
internal static class DumpFacts
{
    public const int PieceBytes = 1 << 16;

    /// <exception cref="InvalidDataException">The file is damaged before its keys.</exception>
    public static RdbFacts Of(string file)
    {
        using var reader = new BinaryReader(Files.OpenRead(file));
        return RdbHead.Read(() => reader.ReadBytes(PieceBytes), out string fault)?.Facts
            ?? throw new InvalidDataException($"{file} cannot be read: {fault}.");
    }

    /// <summary>The key groups of an RDB file, or of the append-only file in a directory. Loading reports a damaged file.</summary>
    public static KeyGroups KeyGroupsOf(string path)
    {
        try
        {
            if (DumpServer.ManifestIn(path) is not { } manifest) return Of(path).KeyGroups;
            AofFile? first = AofManifest.Parse(Files.ReadAllText(manifest), out _, out _)?.Base;
            return first is null ? KeyGroups.None : Of(Path.Combine(path, first.Name)).KeyGroups;
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            return KeyGroups.None;
        }
    }
}
