using System;
using System.IO;
using System.Linq;
using Hexad.Core;

namespace Hexad.Client;

/// <summary>
/// The arguments and the environment of this process, with the bytes that .NET has replaced because they are not UTF-8: keys and passwords
/// need not be. The strings are those of <see cref="LosslessUtf8"/>.
/// </summary>
public static class ProcessArguments
{
    private const char Replacement = '\uFFFD';

    /// <summary>The last arguments of this process. If .NET could not decode them, they are read from the system.</summary>
    public static string[] Recover(string[] arguments)
    {
        if (!Array.Exists(arguments, argument => argument.Contains(Replacement))) return arguments;
        string[] last = [.. Entries("/proc/self/cmdline").TakeLast(arguments.Length)];
        // A different text means that these are other arguments, because a launcher has changed them.
        return last.Select(AsciiOf).SequenceEqual(arguments.Select(AsciiOf)) ? last : arguments;
    }

    /// <summary>The bytes of arguments.</summary>
    public static byte[][] ToBytes(string[] arguments) => Array.ConvertAll(arguments, LosslessUtf8.GetBytes);

    /// <summary>The value of an environment variable; null if it is not set.</summary>
    public static string? Variable(string name)
    {
        string? value = Ambient.Variable(name);
        if (value is null || !value.Contains(Replacement)) return value;
        string? entry = Array.Find(Entries("/proc/self/environ"), each => each.StartsWith(name + "=", StringComparison.Ordinal));
        return entry?[(name.Length + 1)..] ?? value;
    }

    /// <summary>Why a tool cannot use a file name; null if it can. .NET would use another name instead.</summary>
    public static string? FaultOfPath(string? path)
    {
        if (string.IsNullOrEmpty(path)) return null;
        if (!LosslessUtf8.IsValid(path)) return $"Can't use the path {QuotedText.Quote(LosslessUtf8.GetBytes(path))}: it is not UTF-8.";
        if (Path.IsPathRooted(path)) return null;
        string current = Directory.GetCurrentDirectory();
        return current.Contains(Replacement) && !Directory.Exists(current)
            ? $"Can't use the path '{path}': the name of the current directory is not UTF-8." : null;
    }

    private static string AsciiOf(string text) => string.Concat(text.Where(char.IsAscii));

    // Each entry ends with a zero byte. Only Linux has these files.
    private static string[] Entries(string file) =>
        OperatingSystem.IsLinux() && File.Exists(file) ? LosslessUtf8.GetString(File.ReadAllBytes(file)).Split('\0')[..^1] : [];
}
