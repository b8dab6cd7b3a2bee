using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>A node that has replied, with what its replies say.</summary>
internal sealed class Respondent
{
    // A node that runs answers a ping within milliseconds.
    private const int AnswerMs = 1000;

    private readonly string _info;
    private readonly Dictionary<string, NodeView> _views;

    private Respondent(NodeReplies replies, List<NodeView> views, NodeView self)
    {
        (Address, _info, Self, Views) = (replies.Address, replies.Info, self, [.. views.Where(static view => !view.InHandshake)]);
        _views = Views.DistinctBy(static view => view.Id).ToDictionary(static view => view.Id);
        Status = DurabilityStatus.Of(_info);
        Keys = InfoText.Databases(_info).Sum(database => InfoText.KeyCount(_info, database, "keys"));
        Storage = new StorageHealth(_info);
        OldRecords = self.IsSlave ? [] : replies.OldRecords;
    }

    public string Address { get; }

    public NodeView Self { get; }

    public string Id => Self.Id;

    public IReadOnlyList<NodeView> Views { get; }

    /// <summary>Null if its server has no durable shards.</summary>
    public DurabilityStatus? Status { get; }

    public StorageHealth Storage { get; }

    public IReadOnlyList<OpenRecord> OldRecords { get; }

    public long Keys { get; }

    public bool IsMember => Status is { IsMember: true };

    public bool IsLoading => InfoText.Number(_info, "loading") == 1 || Status is { Place: DataPlace.Loading };

    /// <summary>Whether it is a replica that receives the stream of its primary.</summary>
    public bool IsLinkUp => InfoText.Field(_info, "master_link_status") == "up";

    public long ReplicationOffset => InfoText.Number(_info, "master_repl_offset");

    /// <summary>
    /// How well its data is known. A release that does not say so reports term 0 for data that it cannot place, and outside the in-sync
    /// set, its term may be one from before the last takeover.
    /// </summary>
    public DataPlace Place => Status! switch
    {
        { Place: { } place } => place,
        { Data: { Term: 0, Offset: 0 } } when Keys == 0 => DataPlace.Empty,
        { Data.Term: 0 } => DataPlace.Unknown,
        { NamesDataTakeover: false, Term.TakeoverTime: > 0 } status when !status.InSync.Contains(Id) => DataPlace.Unknown,
        _ => DataPlace.Known,
    };

    /// <summary>The slots of its shard, as it knows them.</summary>
    public SlotSet ShardSlots => Status?.Slots ?? (Self.MasterId is { } primary ? ViewOf(primary)?.Slots : null) ?? Self.Slots;

    /// <summary>Null if the reply to CLUSTER NODES is not valid.</summary>
    public static Respondent? Of(NodeReplies replies) =>
        NodeView.TryParse(replies.ClusterNodes, out List<NodeView> views) && views.Find(static view => view.IsMyself) is { } self
            ? new Respondent(replies, views, self) : null;

    public NodeView? ViewOf(string id) => _views.GetValueOrDefault(id);

    /// <summary>Whether it gets heartbeats or answers from a node. A flag of failure proves nothing: it outlasts a node's return.</summary>
    public bool Hears(string id) => Status?.Hears.Contains(id) == true || (ViewOf(id) is { Connected: true } view
        && (view.PingSentMs == 0 || (InfoText.Number(_info, "server_time_usec") / 1000) - view.PingSentMs < AnswerMs));
}
