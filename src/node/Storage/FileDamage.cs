// What a node does when a file that it starts from is damaged, by the option damaged-files:
//
//            data files                                          nodes.conf, records
//   exit     the node ends with code 1                           the same
//   wait     Refused: it has no keys, and never ends loading     it ends with ExitCodes.DamagedIdentity
//   load     Tolerated: it has what could be read                the same, unless only the checksum is wrong
//
// A node that is loading serves nobody, writes no data file and is no candidate, but it votes. So Refused needs no gate of its own.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>What the start has done about damaged data files.</summary>
public enum DamageState
{
    NoneFound,
    Tolerated,
    Refused,
}

/// <summary>How a shard does without the data of this node.</summary>
public enum ShardOutlook
{
    /// <summary>No other node is known to serve it, so these files may be the last copy.</summary>
    MayNeedFiles,
    ServesWithout,

    /// <summary>The node has no keys that count, but a backup or a standby may have yet to read changes that only its files have.</summary>
    AwaitsReaders,

    /// <summary>It is not durable, and elects no replica while this primary runs.</summary>
    AwaitsExit,
}

/// <summary>The one place that decides about a damaged file.</summary>
public sealed class FileDamage(NodeState node, StorageModule storage)
{
    private string _path = "", _reason = "";

    public DamageState State { get; private set; }

    /// <summary>Whether the process has lacked a descriptor or a permission. A failure to load then proves no damage.</summary>
    public bool HasLackedAccess { get; set; }

    public Func<ShardOutlook> Outlook { get; set; } = static () => ShardOutlook.MayNeedFiles;

    /// <summary>Whether a supervisor looks after the files. Nobody edits them then, so any change is damage.</summary>
    public bool IsSupervised => node.Options.DamagedFiles != DamagedFiles.Exit;

    /// <summary>Whether the append-only file and its manifest get checksums.</summary>
    public bool WantsSums => node.IsDurableMember || IsSupervised;

    /// <summary>Whether the start is under way, and loads damaged files.</summary>
    public bool IsTolerant => node.Options.DamagedFiles == DamagedFiles.Load && !storage.Persistence.IsReady;

    /// <summary>Returns whether loading goes on in spite of damage. The data then counts as incomplete.</summary>
    internal bool TryTolerate(string reason)
    {
        if (!IsTolerant || HasLackedAccess) return false;
        Invariant.That(State != DamageState.Refused);
        State = DamageState.Tolerated;
        node.Host.Log(LogLevel.Warning, $"Loading goes on, since damaged-files is load. Values may be wrong, and writes missing. {reason}");
        return true;
    }

    /// <summary>The data cannot be loaded, and the caller does not go on. INFO gets the first sentence of the reason.</summary>
    internal void Refuse(string path, string reason, params string[] linesAtExit)
    {
        Invariant.That(State != DamageState.Refused);
        node.Host.Log(LogLevel.Warning, reason);
        if (!IsSupervised || HasLackedAccess || storage.Persistence.IsReady || Outlook() == ShardOutlook.AwaitsExit)
        {
            foreach (string line in linesAtExit) node.Host.Log(LogLevel.Warning, line);
            node.Host.Exit(1);
            return;
        }

        (State, _path, _reason) = (DamageState.Refused, path, reason.Split(". ")[0]);
        storage.BesideKeys.DropWithKeys(FreeMode.Later);
        node.Host.Log(LogLevel.Warning, $"{path} is damaged. This node serves no data, and leaves its data files as they are.");
    }

    /// <summary>A file is intact, and needs other options or another release. The node ends, so that nobody replaces the file.</summary>
    internal void RefuseIntact(string reason)
    {
        node.Host.Log(LogLevel.Warning, $"The data is not damaged, but does not fit these options or this release. {reason}");
        node.Host.Exit(ExitCodes.UnfitData);
    }

    /// <summary>Lines of INFO persistence.</summary>
    internal void AddInfo(InfoText text)
    {
        if (State != DamageState.Refused) return;
        text.Line("damaged_file", Printable(_path));
        text.Line("damaged_reason", Printable(_reason));
        text.Line("damaged_replaceable", Outlook() == ShardOutlook.ServesWithout);
        text.Line("damaged_awaits_readers", Outlook() == ShardOutlook.AwaitsReaders);
    }

    // Both can quote damaged bytes.
    private static string Printable(string text) => new(Array.ConvertAll(text.ToCharArray(), static c => char.IsControl(c) ? '?' : c));
}
