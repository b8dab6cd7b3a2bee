using System;
using System.Text;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Messaging;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>What the port does with the commands that concern all shards or nodes, and with the events that come from them.</summary>
internal sealed class BroadcastRouting
{
    private static readonly (Traits Traits, Func<BroadcastRouting, Action<BroadcastCommand>> Route)[] table =
    [
        (Traits.ListsKeys, static routes => routes._keys.Keys),
        (Traits.CountsKeys, static routes => routes._keys.Count),
        (Traits.DrawsKey, static routes => routes._keys.RandomKey),
        (Traits.ScansKeys, static routes => routes._scan.Scan),
        (Traits.EmptiesDatabase | Traits.EmptiesAllDatabases, static routes => routes._shards.Write),
        (Traits.SwapsDatabases, static routes => routes._shards.Swap),
        (Traits.ChangesLibraries, static routes => routes._shards.ChangeFunctions),
        (Traits.ReadsLibraries, static routes => routes._shards.ReadFunctions),
        (Traits.ChangesScriptCache, static routes => routes._nodes.ChangeScripts),
        (Traits.KillsScript, static routes => routes._nodes.Kill),
        (Traits.SetsOptions, static routes => routes._nodes.SetOptions),
        (Traits.ChangesNode, static routes => routes._nodes.ChangeNode),
        (Traits.SavesData, static routes => routes._nodes.OnPrimaries),
        (Traits.ReportsSave, static routes => routes._nodes.LastSave),
        (Traits.ReportsFigures, static routes => routes._info.Info),
        (Traits.ReportsRole, static _ => ClusterInfo.Role),
    ];

    private readonly ServingModule _serving;
    private readonly KeyTracking _tracking;
    private readonly CallsModule _calls;
    private readonly AllKeys _keys;
    private readonly AllKeysScan _scan;
    private readonly AllShards _shards;
    private readonly AllNodes _nodes;
    private readonly ClusterInfo _info;
    private readonly EventFeeds _feeds;
    private readonly AdminRouting _admin;

    public BroadcastRouting(ServingModule serving, CallsModule calls, Functions functions, PubSubModule pubSub, KeyTracking tracking)
    {
        NodeState node = serving.State;
        var runner = new BroadcastRunner(node, serving, calls);
        (_serving, _tracking, _calls) = (serving, tracking, calls);
        (_keys, _scan) = (new AllKeys(node, runner), new AllKeysScan(node, runner));
        (_shards, _nodes) = (new AllShards(node, runner, functions), new AllNodes(runner));
        _info = new ClusterInfo(runner, new SharedPortInfo(node, runner));
        _feeds = new EventFeeds(node, serving, calls, pubSub, tracking);
        _admin = new AdminRouting(serving, runner, pubSub);
        _ = new EventReporter(node, serving, calls, pubSub, tracking);
    }

    public RemoteSubscribers Subscribers => _admin.Subscribers;

    public KeyTracking Tracking => _tracking;

    public ExecRoles Roles => field ??= new ExecRoles(_serving.State.Commands);

    public MonotonicMs NextWake => _feeds.NextWake < _admin.NextWake ? _feeds.NextWake : _admin.NextWake;

    public static bool Has(CommandRow row) => row.Has(Traits.Debugs | Traits.CoversNodes) || HandlerOf(row) is not null;

    public void Tick()
    {
        _feeds.Tick();
        _admin.Tick();
        if (_serving.State.Options.PrimaryPort != 0) _shards.Tick();
    }

    /// <summary>Begins a call, whose reply comes later; false if it is for this node alone. It goes on if the client leaves.</summary>
    public bool TryRun(Session session, CommandRow row, in Arguments call, CallEnded done)
    {
        var words = new byte[call.Count][];
        for (int i = 0; i < words.Length; i++) words[i] = call[i].ToArray();
        var broadcast = new BroadcastCommand(session, words, done);
        Action<BroadcastCommand>? run = row.Has(Traits.Debugs) ? HandlerOfDebug(broadcast)
            : row.Has(Traits.CoversNodes) ? _admin.HandlerOf(row) : HandlerOf(row)!(this);
        if (run is null) return false;
        _serving.Monitors.FeedBroadcast(session, row, call);
        _calls.Soon(() => run(broadcast));
        return true;
    }

    /// <summary>
    /// Sees each request that may subscribe, and each of a tracking client that may leave this node, before it begins. False if it waits.
    /// </summary>
    public bool Admits(Pipeline pipeline, CommandRow row, in Arguments call)
    {
        Session session = pipeline.Session;
        bool listens = EventFeeds.Concerns(row, call) && IsAllowed(session, row, call);
        // Invalidations wait for the replies that are on their way, so more of those would starve them.
        if ((!pipeline.IsIdle && (listens || session.Tracking?.Postponed is not null))
            || (listens && !_feeds.IsReadyFor(row, call, pipeline.Advance)))
            return false;
        if (session.Tracking is not { } client) return true;
        if (pipeline.IsIdle) _tracking.SendPostponed(client);
        client.HasDroppedAll = false;
        if (session.Transaction is not { } transaction) WillRun(session, row, call, isQueued: false);
        else if (_serving.Transactions.IsExec(row)) WillExecute(client, transaction);
        return true;
    }

    private static Func<BroadcastRouting, Action<BroadcastCommand>>? HandlerOf(CommandRow row) =>
        Array.Find(table, entry => row.Has(entry.Traits)).Route;

    // Those that only reply, or that break this node or its links, stay here.
    private Action<BroadcastCommand>? HandlerOfDebug(BroadcastCommand broadcast) => broadcast.Word(1) switch
    {
        "object" or "sdslen" or "listpack" or "quicklist" => broadcast.Words.Length > 2 ? _nodes.DebugKey : null,
        "digest-value" => _nodes.DigestValues,
        "digest" => _nodes.Digest,
        "populate" => _shards.Write,
        "reload" or "loadaof" or "change-repl-id" => _nodes.OnPrimaries,
        "help" or "protocol" or "error" or "stringmatch-len" or "stringmatch-test" or "assert" or "panic" or "segfault" or "replicate"
            or "clusterlink" or "drop-cluster-packet-filter" or "close-cluster-link-on-packet-drop" => null,
        _ => _nodes.OnAll,
    };

    // CLIENT CACHING holds for the rest of a transaction, but runs only after its reads.
    private void WillExecute(TrackedClient client, Transaction transaction)
    {
        (Session session, bool hadChosen) = (client.Session, client.HasChosen);
        foreach ((CommandRow row, SavedCall call) in transaction.Calls)
        {
            if (Roles.Of(row) == ExecRole.Caching
                && Ascii.EqualsIgnoreCase(call.Words[2], client.Mode == TrackingMode.OptIn ? "yes" : "no"))
                session.Flags |= SessionFlags.ChoseCaching;
            WillRun(session, row, call.Words, isQueued: true);
        }

        if (!hadChosen) session.Flags &= ~SessionFlags.ChoseCaching;
    }

    /// <summary>Tracks the keys of a call that will run elsewhere. Of a script, only those that it declares are known here.</summary>
    public void WillRun(Session session, CommandRow row, in Arguments call, bool isQueued)
    {
        if ((row.Flags & (Flags.ReadOnly | Flags.RunsScript)) != 0 && IsAllowed(session, row, call))
            _tracking.WillRead(session, row, call, isQueued);
    }

    private bool IsAllowed(Session session, CommandRow row, in Arguments call) => (session.Flags & SessionFlags.Unauthenticated) == 0
        && ((session.Flags & SessionFlags.Restricted) == 0 || _serving.AccessControl.Allows(session, row, call));
}
