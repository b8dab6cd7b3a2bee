using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Wire;

namespace Hexad.Transfer;

/// <summary>
/// What the cluster has of a shard of the source.
/// <code>
///   Missing ◀─▶ Loading ─▶ Following ─▶ Outdated ─▶ Loading
/// </code>
/// </summary>
internal enum CopyState
{
    /// <summary>Nothing, or a part of a snapshot.</summary>
    Missing,

    /// <summary>Its keys are being replaced by a snapshot. Meanwhile no stream is applied.</summary>
    Loading,

    /// <summary>The keys that the shard had in its slots at the position.</summary>
    Following,

    /// <summary>A copy whose stream cannot be continued. It stays until a new snapshot has arrived.</summary>
    Outdated,
}

/// <summary>How much a server has of the history that was copied.</summary>
internal enum CopiedHistory
{
    /// <summary>It is another server, or has restarted without its latest data.</summary>
    Lost,

    /// <summary>It was a current replica, and was promoted without the last writes. The source itself has given those up.</summary>
    CutByFailover,

    Kept,
}

/// <summary>A server that has had a shard's data.</summary>
/// <param name="Address">Where it was.</param>
/// <param name="NodeId">Empty without a cluster.</param>
/// <param name="RunId">The process that had the data; empty if it has never answered.</param>
/// <param name="MissedPolls">How often in a row the primary has been seen without it, about once a second.</param>
internal sealed record StoredMember(Endpoint Address, string NodeId = "", string RunId = "", int MissedPolls = 0)
{
    /// <summary>Whether that is this member, perhaps as another process.</summary>
    public bool IsPlaceOf(SourceInfo server) => server.Address == Address || server.Myself?.Id == NodeId;
}

/// <summary>The copy of one shard of the source, with that shard's history and members.</summary>
internal sealed record ShardCopy(CopyState State, SlotRanges Slots)
{
    private const int CurrentPolls = 60, ForgottenPolls = 3600;

    // The stored form has an unused number before this one, and any lower value means no refusal.
    private const int RefusedRestart = 2;

    /// <summary>Null if nothing has been copied. Unless it is followed, this only names the history that may replace it.</summary>
    public SourcePosition? Position { get; init; }

    /// <summary>The last primary comes first.</summary>
    public IReadOnlyList<StoredMember> Members { get; init; } = [];

    /// <summary>The names of the shard's libraries and indexes, if the source has other shards too.</summary>
    public ImmutableHashSet<string> Definitions { get; init; } = [];

    /// <summary>Whether the primary has restarted without this data, so that this may be the only copy.</summary>
    public bool HasRefusedRestart { get; init; }

    public bool HasAllSlots => Slots.Ranges is [{ First: 0, Last: SlotIndex.Count - 1 }];

    public static ShardCopy Read(ref FieldReader fields)
    {
        var state = (CopyState)fields.UpTo((int)CopyState.Outdated);
        fields.Require(SlotRanges.TryParse(fields.Text(), out SlotRanges? slots));
        SourcePosition? position = fields.Flag() ? new(fields.Text(), fields.Number(), fields.UpTo(int.MaxValue)) : null;
        var members = new StoredMember[fields.Count()];
        for (int i = 0; i < members.Length; i++)
            members[i] = new(new(fields.Utf8Text(), fields.UpTo(ushort.MaxValue)), fields.Text(), fields.Text(), fields.UpTo(int.MaxValue));
        string[] names = new string[fields.Count()];
        for (int i = 0; i < names.Length; i++) names[i] = fields.Text();
        fields.Number();
        return new ShardCopy(state, slots ?? SlotRanges.Empty)
        {
            Position = position,
            Members = members,
            Definitions = [.. names],
            HasRefusedRestart = fields.UpTo(RefusedRestart) == RefusedRestart,
        };
    }

    public void Write(FieldWriter fields)
    {
        fields.Number((int)State).Text($"{Slots}").Flag(Position is not null);
        if (Position is not null) fields.Text(Position.ReplicationId).Number(Position.Offset).Number(Position.Database);
        fields.Number(Members.Count);
        foreach (StoredMember it in Members)
            fields.Utf8Text(it.Address.Host).Number(it.Address.Port).Text(it.NodeId).Text(it.RunId).Number(it.MissedPolls);
        fields.Number(Definitions.Count);
        foreach (string name in Definitions.Order(StringComparer.Ordinal)) fields.Text(name);
        fields.Number(0).Number(HasRefusedRestart ? RefusedRestart : 0);
    }

    /// <summary>The same copy, once its stream cannot be continued.</summary>
    public ShardCopy Interrupted() =>
        this with { State = State is CopyState.Following or CopyState.Outdated ? CopyState.Outdated : CopyState.Missing };

    public CopiedHistory HistoryAt(SourceInfo server)
    {
        if (Position is not { } copied) return CopiedHistory.Lost;
        // The stream can be ahead of the last observation of its primary. Another process can have the id from an old dump.
        if (server.ReplicationId == copied.ReplicationId)
            return WasPrimary(server) || server.Offset >= copied.Offset ? CopiedHistory.Kept : CopiedHistory.Lost;
        if (server.FormerId == copied.ReplicationId)
        {
            // Only the process tells a promoted replica from a server that has started from an old dump.
            bool wasCurrent = Members.Any(member => member.RunId == server.RunId && member.MissedPolls < CurrentPolls);
            return server.FormerOffset >= copied.Offset ? CopiedHistory.Kept
                : wasCurrent ? CopiedHistory.CutByFailover : CopiedHistory.Lost;
        }

        // A primary takes a new id when it creates or frees its backlog.
        return WasPrimary(server) && server.FormerId is null && server.Offset >= copied.Offset ? CopiedHistory.Kept : CopiedHistory.Lost;
    }

    /// <summary>A follower of version 0.6.0 has not stored the process.</summary>
    public bool Follows(SourceShard shard) => State == CopyState.Following && shard.HasExactly(Slots) && shard.Primary is { } primary
        && Position!.ReplicationId == primary.ReplicationId && (WasPrimary(primary) || Members is [{ RunId: "" }]);

    public bool WasPrimary(SourceInfo server) => Members is [var primary, ..] && primary.RunId == server.RunId;

    /// <summary>A replica leaves its primary just before it takes over, so members are forgotten only after a long time.</summary>
    public ShardCopy WithMembersOf(SourceShard shard)
    {
        IEnumerable<StoredMember> current = shard.Replicas.Where(static it => InfoText.Field(it.Text, "master_link_status") == "up")
            .Prepend(shard.Primary!).Select(static it => new StoredMember(it.Address, it.Myself?.Id ?? "", it.RunId));
        IEnumerable<StoredMember> missed = Members.Select(static it => it with { MissedPolls = it.MissedPolls + 1 });
        IEnumerable<StoredMember> others = shard.Replicas.Concat(shard.Rivals).Select(static it => it.Address)
            .Concat(shard.Absent.Select(static it => it.Address)).Select(static address => new StoredMember(address));
        StoredMember[] all = [.. current, .. missed, .. others];
        return this with
        {
            Members = [.. all.DistinctBy(static it => it.Address).Where(static it => it.MissedPolls < ForgottenPolls)],
            HasRefusedRestart = false,
        };
    }
}
