// The commands that show or control what each node has for itself, and that one server would have in one place.
//
//   NodeSurvey       asks the nodes
//   AllClients       CLIENT LIST, KILL, UNBLOCK and PAUSE
//   AllSubscribers   PUBSUB
//   AllLogs          SLOWLOG, COMMANDLOG, ACL LOG and LATENCY
//
// SubscriberReports and RemoteSubscribers give PUBLISH its count. The lines of MONITOR travel with the other events (EventFeeds).
using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Messaging;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>The handlers of the commands with <see cref="Traits.CoversNodes"/>.</summary>
internal sealed class AdminRouting
{
    private readonly Dictionary<CommandRow, Action<BroadcastCommand>> _handlers = [];
    private readonly AllClients _clients;
    private readonly SubscriberReports _reports;
    private readonly RemoteSubscribers _remote;

    public AdminRouting(ServingModule serving, BroadcastRunner runner, PubSubModule pubSub)
    {
        NodeState node = serving.State;
        var survey = new NodeSurvey(runner);
        (var subscribers, var logs) = (new AllSubscribers(survey, runner.Calls, pubSub), new AllLogs(survey));
        (_clients, _reports) = (new AllClients(serving, survey), new SubscriberReports(node, runner, pubSub));
        pubSub.RemoteSubscribers = _remote = new RemoteSubscribers(node, runner.Calls);
        Add(_clients.List, "client|list");
        Add(_clients.Kill, "client|kill");
        Add(_clients.Unblock, "client|unblock");
        Add(_clients.Pause, "client|pause", "client|unpause");
        Add(subscribers.ListChannels, "pubsub|channels", "pubsub|shardchannels");
        Add(subscribers.CountSubscribers, "pubsub|numsub", "pubsub|shardnumsub");
        Add(subscribers.CountPatterns, "pubsub|numpat");
        Add(logs.ListCalls, "slowlog|get", "commandlog|get");
        Add(survey.Sum, "slowlog|len", "commandlog|len");
        Add(command => survey.Change(command), "slowlog|reset", "commandlog|reset", "memory|purge");
        Add(logs.ListDenials, "acl|log");
        Add(logs.ListLatestSpikes, "latency|latest");
        Add(logs.ListSpikes, "latency|history");
        Add(logs.ResetSpikes, "latency|reset");
        foreach (CommandRow row in node.Commands.All) Invariant.That(row.Has(Traits.CoversNodes) == _handlers.ContainsKey(row));

        void Add(Action<BroadcastCommand> handler, params string[] names)
        {
            foreach (string name in names) _handlers.Add(node.Commands.FindFull(BroadcastCommand.Ascii(name))!, handler);
        }
    }

    public RemoteSubscribers Subscribers => _remote;

    public MonotonicMs NextWake => _reports.NextWake;

    public Action<BroadcastCommand> HandlerOf(CommandRow row) => _handlers[row];

    public void Tick()
    {
        _clients.CloseKilled();
        _reports.Tick();
        _remote.Tick();
    }
}
