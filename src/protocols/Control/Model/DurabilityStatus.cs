using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Wire.Bus;

namespace Hexad.Control;

/// <summary>How well a member can place its data in the history of its shard.</summary>
public enum DataPlace
{
    Known,

    /// <summary>It has data, which may be the most recent.</summary>
    Unknown,
    Empty,
    Loading,

    /// <summary>Its files cannot be loaded, so it stays without data.</summary>
    Damaged,
}

/// <summary>What a node says about the durability of its shard, in <c>INFO durability</c>.</summary>
public sealed class DurabilityStatus
{
    /// <summary>A smaller in-sync set waits for all its members.</summary>
    public const int FewestForMajority = 3;

    private readonly InfoFields _info;

    private DurabilityStatus(InfoFields info) => _info = info;

    /// <summary>Whether the node is a member of a durable shard, or of one that is being switched on or off.</summary>
    public bool IsMember => Text("mode") != "off" || State is not ("off" or "");

    /// <summary>Whether the promise holds.</summary>
    public bool IsOn => Text("mode") == "on";

    /// <summary>off, primary, in-sync, syncing, electing or stopped.</summary>
    public string State => Text("state");

    /// <summary>The id of the shard's records.</summary>
    public string Shard => Text("shard");

    /// <summary>The latest term that the node knows, in an order that can be compared.</summary>
    public (long TakeoverTime, long Number) Term => (Number("takeover_time"), Number("term"));

    /// <summary>How far the node's data is. It can be compared only if <see cref="Place"/> is known.</summary>
    public (long TakeoverTime, long Term, long Offset) Data => (DataTakeoverTime, Number("data_term"), Number("data_offset"));

    /// <summary>Whether it says which takeover its data follows. If not, <see cref="Data"/> has the last one that it knows.</summary>
    public bool NamesDataTakeover => Has("data_takeover_time");

    /// <summary>The primary of the term of its data, which orders two terms with the same number; empty if it does not say.</summary>
    public string DataPrimary => Text("data_primary");

    /// <summary>Whether <see cref="Data"/> is known; null if the node's release does not say.</summary>
    public DataPlace? Place => Enum.TryParse(Text("data_state"), ignoreCase: true, out DataPlace place) ? place : null;

    /// <summary>Whether the node's record has it in sync, and it has lost nothing since.</summary>
    public bool IsLifeInSync => Number("life_in_sync") == 1;

    /// <summary>Whether it is no member, although its primary has slots of a durable shard.</summary>
    public bool FollowsDurable => Number("follows_durable") == 1;

    /// <summary>Whether its release saves the data that it gives up after a takeover.</summary>
    public bool KeepsData => Has("kept_file");

    /// <summary>The path of the last file with such data, on its machine; empty if there is none.</summary>
    public string KeptPath => Text("kept_path");

    /// <summary>Whether its append-only file has data that it has dropped from memory.</summary>
    public bool HasDataOnlyInLog => Number("data_only_in_log") == 1;

    /// <summary>The slots of its record; null if it does not say.</summary>
    public SlotSet? Slots => Has("slots") ? field ??= SlotSet.Parse(Text("slots"), ',') : null;

    /// <summary>The slots of its record that an operator has given to other shards, as ranges with commas.</summary>
    public string TakenSlots => Text("slots_taken");

    /// <summary>Whether all slots of its record are among those.</summary>
    public bool HasLostAllSlots => TakenSlots.Length > 0 && Slots is { Count: 0 };

    /// <summary>The ids of the primaries, of any shard, whose heartbeats it gets.</summary>
    public IReadOnlyList<string> Hears => List("hears");

    /// <summary>The ids of the other shards of its open moves; null if it does not say.</summary>
    public IReadOnlyList<string>? MoveShards => Has("move_shards") ? List("move_shards") : null;

    /// <summary>The ids of the members that commit. Each has every acknowledged write, unless the shard <see cref="OmitsOne"/>.</summary>
    public IReadOnlyList<string> InSync => List("in_sync");

    /// <summary>Those of them that still lack writes from before their entry. Such a replica has the state syncing.</summary>
    public IReadOnlyList<string> CatchingUp => List("catching_up");

    /// <summary>The members that count as copies.</summary>
    public IReadOnlyList<string> CaughtUp => [.. InSync.Except(CatchingUp)];

    /// <summary>What its record says, all or majority; empty if its release always waits for all.</summary>
    public string Commit => Text("commit");

    public bool CommitsByMajority => Commit == "majority";

    /// <summary>Whether it stores a record with majority commits, as a member or only as a voter.</summary>
    public bool StoresMajority => Number("majority_records") > 0;

    /// <summary>Whether any one member may lack an acknowledged write. Then only the further of two members surely has all.</summary>
    public bool OmitsOne => Survival.OmitsOne;

    /// <summary>Which losses the shard of its record survives. Release 0.8.0 reports no floor, and has none.</summary>
    public Survival Survival => new(InSync.Count, CommitsByMajority) { Floor = (int)Math.Max(1, Number("floor")), Voters = Voters.Count };

    /// <summary>Whether it is a primary that acknowledges no write, because no replica confirms any.</summary>
    public bool IsBelowFloor => State == "primary" && Warnings.Contains("below-floor");

    /// <summary>At the primary, why the record differs from <c>cluster-durable-commit</c>; empty if it does not.</summary>
    public string CommitReason => Text("commit_reason");

    /// <summary>The ids of the nodes that store the record.</summary>
    public IReadOnlyList<string> Voters => List("voters");

    /// <summary>The length of the stream that is not committed yet.</summary>
    public long CommitLagBytes => Number("commit_lag_bytes");

    /// <summary>The age of the oldest write that is not committed yet.</summary>
    public long CommitLagMs => Number("commit_lag_ms");

    /// <summary>Whether the node could be elected after a crash, because all that it confirms is on disk.</summary>
    public bool IsLifeStored => Number("life_stored") == 1;

    /// <summary>The number of moves of slots to and from the shard whose outcome is not settled on both sides.</summary>
    public long OpenMoves => Number("open_moves");

    /// <summary>one-copy, below-floor, no-majority, few-machines, no-persistence.</summary>
    public IReadOnlyList<string> Warnings => List("warnings");

    /// <summary>The ids of the nodes that a stopped shard waits for, or one that is below its floor.</summary>
    public IReadOnlyList<string> WaitsFor => List("waits_for");

    /// <summary>Why the shard has stopped.</summary>
    public string StopReason => Text("stop_reason");

    /// <summary>Reads a reply to INFO; null if the server has no durable shards.</summary>
    public static DurabilityStatus? Of(InfoFields info) => info["durability_mode"] is null ? null : new DurabilityStatus(info);

    private long DataTakeoverTime => Number(NamesDataTakeover ? "data_takeover_time" : "takeover_time");

    private bool Has(string name) => _info["durability_" + name] is not null;

    private string Text(string name) => _info["durability_" + name] ?? "";

    private long Number(string name) => _info.Number("durability_" + name) ?? 0;

    private string[] List(string name) => _info.List("durability_" + name);
}
