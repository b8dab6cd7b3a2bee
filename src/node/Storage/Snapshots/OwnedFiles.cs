// The files that only one node may write: its dump and, in a cluster, nodes.conf.
//
//   dump.rdb   ◀── renamed over it ── temp-save-….rdb        dump.rdb.lock   locked; names its holder
//
// Two nodes that share a folder would silently overwrite each other's data. The lock is on a separate file, not on the one that
// it protects: that one is replaced by renaming, and a lock on it would go away with the old file.
using System;
using System.Collections.Generic;
using System.IO;
using System.Text;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>
/// The file locks of a node. A path is resolved when its lock is requested, so CONFIG SET dir does not affect a running save.
/// </summary>
public sealed class OwnedFiles(NodeState node, StorageModule storage)
{
    private const int MaxHolderLength = 100;

    // After SHUTDOWN, a node closes its connections, and then finishes its work on the disk. It may be the one that starts here again.
    // Nodes without save points may share a dump, so they wait less for it.
    private const int EndsWithinMs = 5_000, SharedDumpMs = 1_000;
    private readonly Dictionary<string, Worker> _held = [];

    /// <summary>Where the dump is.</summary>
    public string Dump => node.InFolder(node.Options.DumpFileName);

    /// <summary>Where nodes.conf is.</summary>
    public string ClusterConfig => node.InFolder(node.Options.ClusterConfigFile);

    /// <summary>Takes the lock of a file; at once if the node holds it already, and then with no fault.</summary>
    public void Take(string path, Worker lane, Action<FileFault, string> then) => Take(path, lane, EndsWithinMs, then);

    private void Take(string path, Worker lane, int startPatienceMs, Action<FileFault, string> then)
    {
        if (_held.ContainsKey(path))
        {
            then(FileFault.None, "");
            return;
        }

        node.Host.Submit(new FileWork
        {
            Worker = lane,
            Verb = FileVerb.Lock,
            Path = LockOf(path),
            Bytes = Encoding.UTF8.GetBytes(Me + "\n"),
            PatienceMs = node.Phase == NodePhase.Starting ? startPatienceMs : 0,
            WhenDone = work =>
            {
                var done = (FileWork)work;
                if (done.Fault == FileFault.None) _held[path] = lane;
                then(done.Fault, done.Fault == FileFault.Locked ? HolderIn(done.Result) : done.Error);
            },
        });
    }

    /// <summary>
    /// Takes the lock of the dump and reports why the node may not write it, or null. Only another node's lock is a reason: a file
    /// system without locks, or a folder that cannot be written, is no worse than before, and the save itself reports it.
    /// </summary>
    public void TakeDump(Action<string?> then)
    {
        string path = Dump;
        Take(path, Worker.Snapshot, node.Options.Save.Rules.Length > 0 ? EndsWithinMs : SharedDumpMs, (fault, text) =>
        {
            if (fault is not (FileFault.None or FileFault.Locked))
                node.Host.Log(LogLevel.Warning, $"Can't lock {LockOf(path)}: {text}. Make sure that no other node writes {path}.");
            then(fault == FileFault.Locked ? DumpIsTaken(path, text) : null);
        });
    }

    /// <summary>
    /// Releases the locks of files that are not the node's any more, since it has moved; <paramref name="inUse"/> is still being written.
    /// </summary>
    public void ReleaseOthers(string? inUse)
    {
        foreach ((string path, Worker lane) in new Dictionary<string, Worker>(_held))
        {
            if (path == Dump || path == ClusterConfig || path == inUse) continue;
            if (storage.Aof.Files.NeedsLock && path == storage.Aof.ManifestPath) continue;
            _held.Remove(path);
            node.Host.Submit(new FileWork { Worker = lane, Verb = FileVerb.Unlock, Path = LockOf(path) });
        }
    }

    private static string LockOf(string path) => path + ".lock";

    /// <summary>
    /// The error text for a file whose lock a node holds: <paramref name="another"/>, unless this one seems to have been started twice.
    /// </summary>
    public string WhyTaken(string path, string holder, string another) => !holder.StartsWith(Place + " (", StringComparison.Ordinal)
        ? another
        : $"{path} is in use by a node with the same address: {holder}. If that is not this node, which is already running, give each node "
        + "a directory of its own with 'dir'.";

    private string DumpIsTaken(string path, string holder) => WhyTaken(path, holder,
        $"{path} belongs to another node: {holder}. This node, {Me}, would overwrite its data. Give each node a dump of its own with "
        + "'dir' or 'dbfilename'; a node that saves nothing (save \"\") may share one.");

    private string Me => $"{Place} (pid {node.Host.Facts().ProcessId})";

    private string Place
    {
        get
        {
            Endpoint source = node.Source;
            return node.Options switch
            {
                { Port: 0, UnixSocket: { } socket } => socket,
                { Port: int port } when source.IsNone => $"port {port}",
                { Port: int port } => $"{source.Address}:{port}",
            };
        }
    }

    // Another program may have written the file, so only printable characters are used.
    private static string HolderIn(byte[] text)
    {
        var name = new StringBuilder();
        foreach (char c in Encoding.UTF8.GetString(text))
        {
            if (char.IsControl(c) || name.Length == MaxHolderLength) break;
            name.Append(c);
        }

        return name.Length == 0 ? "its name is not known" : name.ToString();
    }
}
