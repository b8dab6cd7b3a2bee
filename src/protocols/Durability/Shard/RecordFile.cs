using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>This node's part in one shard, as a voter or a member.</summary>
internal sealed class ShardState(ShardId shard, Register disk)
{
    public ShardId Shard => shard;

    public Voter Voter { get; } = new(disk);

    public ShardRecord? Record => Voter.Memory.Record;

    /// <summary>The shard's last record, if it is known to be decided.</summary>
    public ShardRecord? Last { get; set; }

    public bool IsLastSaved { get; set; }

    /// <summary>The primary or candidate that this node has heard last.</summary>
    public NodeId Leader { get; set; } = disk.Record?.Primary ?? default;

    /// <summary>From when on this node would promise another node, unless it hears <see cref="Leader"/> again.</summary>
    public MonotonicMs SilentAt { get; set; }

    /// <summary>The last heartbeat or sign of life of <see cref="Leader"/>; null if that is not known to have a term.</summary>
    public MonotonicMs? TermHeardAt { get; set; }

    /// <summary>When a witness that hears nothing next asks what has become of the shard.</summary>
    public MonotonicMs InquireAt { get; set; }

    /// <summary>The answers that wait for the disk.</summary>
    public List<(NodeId Node, MessageKind Kind)> Unanswered { get; } = [];
}

/// <summary>
/// The promises and records of a node, and the shard of which it is a member. One write is under way at a time, with all changes so far.
///
///     node ID member SHARD       40 zeros for no shard
///     open SHARD PROMISE RECORD  one line for each shard; "last" instead of "open" for a record that has ended it
///     crc HEX                    CRC-64 of the lines before
/// </summary>
internal sealed class RecordFile(NodeId node)
{
    private readonly Dictionary<ShardId, ShardState> _byShard = [];
    private readonly List<ShardState> _shards = [];
    private readonly List<(ShardState State, Register Written, bool IsLast)> _writing = [];
    private ShardId _writingMembership;
    private bool _hasChanged;

    public NodeId Node { get; private set; } = node;

    public IReadOnlyList<ShardState> Shards => _shards;

    public ShardId Membership
    {
        get;
        set => (field, _hasChanged) = (value, true);
    }

    public ShardId SavedMembership { get; private set; }

    public bool IsWriting { get; private set; }

    /// <summary>Null if the text is damaged.</summary>
    public static RecordFile? Parse(string text)
    {
        int end = text.LastIndexOf("crc ", StringComparison.Ordinal);
        if (end < 0 || text[end..] != Checksum(text[..end])) return null;
        string[] lines = text[..end].Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (lines.Length == 0 || lines[0].Split(' ') is not ["node", var id, "member", var own] || !Fields.TryNode(id, out NodeId node)
            || !ShardId.TryParse(own, out ShardId membership)) return null;
        var file = new RecordFile(node) { Membership = membership, SavedMembership = membership };
        file._hasChanged = false;
        foreach (string line in lines.AsSpan(1))
        {
            ShardRecord? record = null;
            if (line.Split(' ', 4) is not [("open" or "last") and var kind, var name, var term, var rest]
                || !ShardId.TryParse(name, out ShardId shard) || !Term.TryParse(term, out Term promised) || file.Find(shard) is not null
                || (rest.Length > 0 && !ShardRecord.TryParse(rest, out record))) return null;
            ShardState state = file.Add(new ShardState(shard, new Register(promised, record)));
            if (kind == "last") (state.Last, state.IsLastSaved) = (record, true);
        }

        return membership.IsNone || file.Find(membership)?.Record is not null ? file : null;
    }

    public ShardState? Find(ShardId shard) => _byShard.GetValueOrDefault(shard);

    public ShardState FindOrAdd(ShardId shard) => Find(shard) ?? Add(new ShardState(shard, default));

    public void Touch() => _hasChanged |= _shards.Count > 0;

    public void Finish(ShardState state, ShardRecord last) => (state.Last, _hasChanged) = (last, true);

    public void Reopen(ShardState state) => (state.Last, state.IsLastSaved, _hasChanged) = (null, false, true);

    /// <summary>The node has a new id: it is another node, which has promised nothing.</summary>
    public void Reset(NodeId renamed)
    {
        if (_shards.Count > 0) Membership = default;
        Node = renamed;
        _shards.Clear();
        _byShard.Clear();
    }

    /// <summary>The text to write now; null if nothing has changed, or a write is under way.</summary>
    public string? BeginWrite()
    {
        if (IsWriting || (!_hasChanged && _shards.TrueForAll(static state => state.Voter.IsSaved))) return null;
        (IsWriting, _hasChanged, _writingMembership) = (true, false, Membership);
        var text = new StringBuilder($"node {Node} member {Membership}\n");
        foreach (ShardState state in _shards)
        {
            _writing.Add((state, state.Voter.Memory, state.Last is not null));
            text.Append(CultureInfo.InvariantCulture,
                $"{(state.Last is null ? "open" : "last")} {state.Shard} {state.Voter.Memory.Promised} {state.Last ?? state.Record}\n");
        }

        string lines = text.ToString();
        return lines + Checksum(lines);
    }

    /// <summary>Returns the last records that this write has been the first to store.</summary>
    public List<ShardRecord> EndWrite()
    {
        Invariant.That(IsWriting);
        List<ShardRecord> ends = [];
        foreach ((ShardState state, Register written, bool isLast) in _writing)
        {
            state.Voter.Saved(written);
            if (!isLast || state is not { IsLastSaved: false, Last: { } last }) continue;
            state.IsLastSaved = true;
            ends.Add(last);
        }

        _writing.Clear();
        (IsWriting, SavedMembership) = (false, _writingMembership);
        return ends;
    }

    private static string Checksum(string lines) =>
        string.Create(CultureInfo.InvariantCulture, $"crc {Crc64.Of(Encoding.Latin1.GetBytes(lines)):x16}\n");

    private ShardState Add(ShardState state)
    {
        _byShard.Add(state.Shard, state);
        _shards.Add(state);
        return state;
    }
}
