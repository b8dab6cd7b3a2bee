using System;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>
/// Saves the data that a member of a durable shard gives up because of a takeover. It may have acknowledged writes that the new primary
/// lacks, so no full copy replaces it before it is in a file. A member that can continue the primary's stream gives up nothing.
/// </summary>
public sealed class KeptData(NodeState node, Functions functions, StorageModule storage, ReplicationModule replication)
{
    private const int RetryMs = 5000;

    private string? _settled;
    private bool _isSaving;
    private MonotonicMs _retryAt;

    /// <summary>Returns the time of the last takeover that the member's record knows, or 0.</summary>
    public Func<long> TakeoverTime { get; set; } = static () => 0;

    /// <summary>The name of the last file that was saved since the start; empty if there is none.</summary>
    public string LastFile { get; private set; } = "";

    /// <summary>Whether it is of no use to ask the primary for a full copy now.</summary>
    internal bool IsBusy => _isSaving || node.Now.Monotonic < _retryAt;

    /// <summary>A full copy is about to replace the data. False if that has to be saved first, which then begins.</summary>
    internal bool TryGiveUp()
    {
        if (replication.Member.Claim is not { } claim || (node.Databases.KeyCount == 0 && functions.Libraries.Count == 0)) return true;
        (long takeover, ShardId origin) = (TakeoverTime(), replication.History.Marker.Shard);
        if (takeover <= claim.Position.Term.TakeoverTime || (!origin.IsNone && origin != claim.Shard)) return true;
        // With the offset in the name, a member that restarts with less data does not overwrite what it has saved.
        string name = $"kept-{takeover}-{claim.Member.Node.ToString()[..8]}-{claim.Position.Offset.Value}.rdb";
        if (name == _settled) return true;
        if (_isSaving) return false;
        _isSaving = true;
        if (!SideDump.TryBegin(node, storage, node.InFolder(name), fault => Saved(name, fault))) _isSaving = false;
        return false;
    }

    private void Saved(string name, string? fault)
    {
        _isSaving = false;
        if (fault is null)
        {
            _settled = LastFile = name;
            node.Host.Log(LogLevel.Warning, "An operator has let the durable shard go on with the data of another member. What this one "
                + $"had is kept in {node.InFolder(name)}. Delete that file when nobody needs it.");
            return;
        }

        // A node that is set to store nothing may have no directory to write to, and must not stay out of its shard for that.
        bool persists = node.Options.AppendOnly || node.Options.Save.Rules.Length > 0;
        if (persists) _retryAt = node.Now.Monotonic + RetryMs;
        else _settled = name;
        node.Host.Log(LogLevel.Warning, $"The data that a takeover has given up cannot be saved in {name}: {fault}. " + (persists
            ? "This member copies nothing from its primary until it is saved. Free space on its disk." : "It is dropped."));
    }
}
