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
        if (!IsPattern(pathOrPattern) || FileSystem.Shared.Exists(pathOrPattern)) return [ReadOne(pathOrPattern)];
        SystemError error = FileSystem.Shared.Match(pathOrPattern, out List<string> files);
        return error == SystemError.None ? files.ConvertAll(ReadOne) : [Unreadable(pathOrPattern, error)];
    }

    private static bool IsPattern(string path) => path.AsSpan().ContainsAny('*', '?', '[');

    private static ConfigFileText ReadOne(string path)
    {
        string full = FileSystem.Shared.FullPath(path);
        SystemError error = FileSystem.Shared.Read(full, out byte[] bytes);
        return error == SystemError.None ? new ConfigFileText(full, TextFile.Read(bytes), null) : Unreadable(full, error);
    }

    private static ConfigFileText Unreadable(string path, SystemError error) =>
        new(path, null, error.Text()) { IsMissing = error is SystemError.NotFound or SystemError.NotDirectory };
}
