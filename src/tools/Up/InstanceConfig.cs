// The configuration file of an instance has absolute paths: a server can be started with it from any directory, and CONFIG REWRITE writes
// such paths anyway. After the directory of the cluster has been moved or copied, they lead to the old place. The line with pidfile shows
// where that was, and all paths below it are changed. Paths that the user has pointed elsewhere stay.
using System;
using System.Linq;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Up;

/// <summary>Reads and changes the paths in the text of a configuration file.</summary>
public static class InstanceConfig
{
    private static readonly char Slash = System.IO.Path.DirectorySeparatorChar;

    private static readonly string[] PathOptions =
    [
        "dir", "pidfile", "logfile", "include", "aclfile", "unixsocket", "cluster-config-file", "tls-cert-file", "tls-key-file",
        "tls-client-cert-file", "tls-client-key-file", "tls-ca-cert-file", "tls-ca-cert-dir", "tls-dh-params-file",
    ];

    /// <summary>A path as an argument of an option.</summary>
    public static string Quote(string path) => path.AsSpan().ContainsAnyExceptInRange('!', '~') || path.AsSpan().ContainsAny('"', '\'')
        ? QuotedText.Quote(LosslessUtf8.GetBytes(path)) : path;

    /// <summary>
    /// The directory of the cluster when the text was written; null if neither the pid file nor the data is where "hexad up" puts it.
    /// </summary>
    /// <param name="text">The configuration.</param>
    /// <param name="folderName">The name of the directory of the instance.</param>
    /// <param name="pidFileName">The name of its pid file.</param>
    public static string? RootOf(string text, string folderName, string pidFileName)
    {
        (string Option, string Path)[] paths = [.. text.Split('\n').Select(PathOf).OfType<(string, string)>()];
        string? Before(string option, string end) =>
            paths.LastOrDefault(line => line.Option == option).Path?.TrimEnd(Slash) is { } path && System.IO.Path.IsPathRooted(path)
            && path.EndsWith(end, StringComparison.Ordinal) ? path[..^end.Length] : null;
        return Before("pidfile", $"{Slash}{folderName}{Slash}{pidFileName}") ?? Before("dir", $"{Slash}{folderName}");
    }

    /// <summary>The text with the paths below one directory changed to another. Neither ends with a slash.</summary>
    public static string Move(string text, string from, string to) => string.Join('\n', text.Split('\n').Select(line =>
        PathOf(line) is var (option, path) && (path + Slash).StartsWith(from + Slash, StringComparison.Ordinal)
            ? $"{option} {Quote(to + path[from.Length..])}"
            : line.StartsWith('#') && line.Contains("this instance alone:", StringComparison.Ordinal)
                ? MoveComment(line, from, to) : line));

    // The command in the comment ends with the path of the file.
    private static string MoveComment(string line, string from, string to)
    {
        int at = line.LastIndexOf(from + Slash, StringComparison.Ordinal);
        if (at < 0) return line;
        char quote = OperatingSystem.IsWindows() ? '"' : '\'';
        return line[..at].TrimEnd(quote) + Invocation.Word(to.ReplaceLineEndings(" ") + line[(at + from.Length)..].TrimEnd(quote));
    }

    private static (string Option, string Path)? PathOf(string line)
    {
        if (line.Trim().Split([' ', '\t'], 2, StringSplitOptions.TrimEntries) is not [string name, string rest]) return null;
        string option = name.ToLowerInvariant();
        if (Array.IndexOf(PathOptions, option) < 0) return null;
        // A path with spaces may lack its quotes.
        return (option, QuotedText.Split(rest) is [byte[] path] ? LosslessUtf8.GetString(path) : rest);
    }
}
