using System;
using System.Collections.Generic;

using Hexad.Core;
using Hexad.Host.Native;
using Hexad.Options;

namespace Hexad.Host.Files;

/// <summary>Reads configuration files for the loader: one by name, or all that match a pattern of glob(3).</summary>
internal static class ConfigFiles
{
    internal static IReadOnlyList<ConfigFileText> Read(string pathOrPattern)
    {
        if (pathOrPattern.Length == 0 || pathOrPattern.Contains('\0', StringComparison.Ordinal))
            return [Unreadable(pathOrPattern, SystemError.NotFound)];
        if (!IsPattern(pathOrPattern) || FileSystem.ModeOf(pathOrPattern) is not null) return [ReadOne(pathOrPattern)];
        SystemError error = FileSystem.Match(WithLiteralFolder(pathOrPattern), out List<string> files);
        return error == SystemError.None ? files.ConvertAll(ReadOne) : [Unreadable(pathOrPattern, error)];
    }

    private static bool IsPattern(string path) => path.AsSpan().ContainsAny('*', '?', '[');

    // A directory that exists under a name such as "nodes[1]" is meant as it is written.
    private static string WithLiteralFolder(string pattern)
    {
        int nameStart = pattern.LastIndexOf('/') + 1;
        string folder = pattern[..nameStart];
        if (nameStart == 0 || !FileSystem.IsFolder(folder)) return pattern;
        foreach (char special in @"\*?[") folder = folder.Replace($"{special}", $@"\{special}", StringComparison.Ordinal);
        return folder + pattern[nameStart..];
    }

    private static ConfigFileText ReadOne(string path)
    {
        string full = FileSystem.FullPath(path);
        SystemError error = FileSystem.Read(full, out byte[] bytes);
        return error == SystemError.None ? new ConfigFileText(full, TextFile.Read(bytes), null) : Unreadable(full, error);
    }

    private static ConfigFileText Unreadable(string path, SystemError error) =>
        new(path, null, error.Text()) { IsMissing = error is SystemError.NotFound or SystemError.NotDirectory };
}
