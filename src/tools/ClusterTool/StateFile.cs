using System;
using System.Collections.Generic;
using System.IO;
using System.Security.Cryptography;
using System.Text;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>
/// A file on this machine that exists while a command changes a cluster. If the command is interrupted, the same command finds it, and
/// finishes what the first one had planned, instead of making a new plan from a half-changed cluster.
/// </summary>
public sealed class StateFile
{
    private readonly ClusterLog _log;
    private readonly string? _path;

    /// <summary>The file of a command. The same command for the same cluster has the same file.</summary>
    /// <param name="request">The command.</param>
    /// <param name="log">For warnings.</param>
    /// <param name="key">The cluster and the options that distinguish the command from others.</param>
    public StateFile(ClusterRequest request, ClusterLog log, params string?[] key)
    {
        _log = log;
        if (request.StateFolder is null) return;
        byte[] digest = new byte[SHA1.HashSizeInBytes];
        SHA1.HashData(Encoding.UTF8.GetBytes(string.Join('\n', key)), digest);
        _path = Path.Combine(request.StateFolder, $"{request.Command}-{Convert.ToHexStringLower(digest)}");
    }

    /// <summary>The path of the file; null if there is no folder for it.</summary>
    public string? FilePath => _path;

    /// <summary>Whether an earlier run was interrupted.</summary>
    public bool Exists => Files.Exists(_path);

    /// <summary>Where programs keep such files, as the XDG Base Directory Specification says; null without a home directory.</summary>
    public static string? FolderOf(Func<string, string?> environment)
    {
        if (environment("XDG_STATE_HOME") is { Length: > 0 } state) return Path.Combine(state, "hexad");
        string? home = environment("HOME") ?? environment("USERPROFILE");
        return string.IsNullOrEmpty(home) ? null : Path.Combine(home, ".local", "state", "hexad");
    }

    /// <summary>What the earlier run has written.</summary>
    public string[] Read() => Files.ReadAllLines(_path!);

    /// <summary>Creates the file before the first change.</summary>
    public void Write(IEnumerable<string> lines)
    {
        if (_path is null) return;
        try
        {
            string folder = Files.CreateFolder(Path.GetDirectoryName(_path)!), draft = _path + ".new";
            Files.WriteAllLines(draft, lines);
            using (Stream written = Files.Open(draft, FileMode.Open, FileAccess.Write)) Files.Sync(written);
            Files.Move(draft, _path, overwrite: true);
            Files.SyncFolderAndParents(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _log.Warn($"*** If this command is interrupted, it cannot be continued, because its plan cannot be saved: {e.Message}");
        }
    }

    /// <summary>Deletes the file after the last change.</summary>
    public void Delete()
    {
        if (!Files.Exists(_path)) return;
        Files.Delete(_path);
        Files.SyncFolder(Path.GetDirectoryName(_path)!);
    }
}
