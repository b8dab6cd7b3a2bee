using System;
using System.Buffers;
using System.IO;

namespace Hexad.Client;

/// <summary>How the user started this process, so that commands in help texts, hints and errors work as they are printed.</summary>
public static class Invocation
{
    private const string Launcher = "dotnet";

    private static readonly SearchValues<char> PlainCharacters =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_./:,+=@%");

    private static readonly string[] OfProcess = Read();

    private static string[] Words => Ambient.Host is { } host ? [host.ProgramName] : OfProcess;

    /// <summary>The program as the user typed it: <c>out/hexad</c>, <c>redis-cli</c>, or <c>dotnet hexad.dll</c>.</summary>
    public static string Typed => string.Join(' ', Words);

    /// <summary><see cref="Typed"/> as a shell takes it.</summary>
    public static string Command => string.Join(' ', Array.ConvertAll(Words, ProgramWord));

    /// <summary>
    /// The command for one of Hexad's programs: <c>out/hexad cli</c> after <c>out/hexad up</c>, <c>redis-cli</c> after <c>redis-trib</c>.
    /// </summary>
    public static string Of(string program) =>
        Path.GetFileNameWithoutExtension(Typed) == "hexad" ? $"{Command} {program}" : $"redis-{program}";

    /// <summary>A word of a command as a shell takes it: in quotes if it has to be.</summary>
    public static string Word(string text) => text.Length > 0 && text.AsSpan().IndexOfAnyExcept(PlainCharacters) < 0
        ? text : OperatingSystem.IsWindows() ? $"\"{text}\"" : $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    /// <summary>The command that runs this program as a server: the program and its first arguments.</summary>
    public static (string Program, string[] Leading) Server
    {
        get
        {
            string self = Environment.ProcessPath ?? "hexad";
            return Path.GetFileNameWithoutExtension(self) == Launcher
                ? (self, [Path.Combine(AppContext.BaseDirectory, "hexad.dll"), "server"])
                : (self, ["server"]);
        }
    }

    // PowerShell takes a word in quotes for a text, so a path on Windows gets them only if it has a space.
    private static string ProgramWord(string path) => OperatingSystem.IsWindows() && !path.Contains(' ') ? path : Word(path);

    private static string[] Read()
    {
        // Only Linux shows the name under which a program was started.
        const string Arguments = "/proc/self/cmdline";
        string[] words = OperatingSystem.IsLinux() && File.Exists(Arguments)
            ? File.ReadAllText(Arguments).Split('\0')
            : [Shortened(Environment.ProcessPath ?? "hexad"), Environment.GetCommandLineArgs()[0]];
        return Path.GetFileNameWithoutExtension(words[0]) == Launcher && words.Length > 1 ? [Launcher, words[1]] : [words[0]];
    }

    // The name alone, if the shell finds this file by it.
    private static string Shortened(string path)
    {
        string name = Path.GetFileName(path);
        string[] folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        string? found = Array.Find(Array.ConvertAll(folders, folder => Path.Join(folder, name)), File.Exists);
        return path.Equals(found, StringComparison.OrdinalIgnoreCase) ? Path.GetFileNameWithoutExtension(name) : path;
    }
}
