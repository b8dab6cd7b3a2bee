using System;
using System.Diagnostics;
using System.Linq;
using System.Text.RegularExpressions;
using System.Threading;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Chaos.Replies;

/// <summary>Goes from node to node, starts saves and rewrites, and checks what MONITOR and SLOWLOG show of the clients.</summary>
internal sealed partial class Observer(Scene scene, ulong seed)
{
    private const int MonitorMs = 300, PauseMs = 500;
    private readonly SeededRandom _random = new(seed);

    /// <exception cref="ViolationException">The servers have done something wrong.</exception>
    public void Run()
    {
        Endpoint[] nodes = scene.Deployment.Nodes;
        for (int visit = 0; !scene.IsOver; visit++)
        {
            Func<bool> wasDisturbed = scene.Deployment.Faults.Watch();
            try
            {
                using Link link = scene.Deployment.OpenAsAdministrator(nodes[visit % nodes.Length]);
                if (_random.Below(2) == 0) Start(link, Kind.Saves, "BGSAVE", "SCHEDULE");
                else Start(link, Kind.Rewrites, "BGREWRITEAOF");
                CheckSlowLog(link);
                CheckMonitor(link);
            }
            catch (BrokenLinkException) when (wasDisturbed())
            {
                scene.Tally.Add(Kind.ConnectionsBrokenInFaults);
            }

            Thread.Sleep(_random.Below(2 * PauseMs));
        }
    }

    private void Start(Link link, Kind kind, params string[] command)
    {
        Reply reply = link.Call(command);
        if (reply.Kind == ReplyKind.Status && reply.Text.StartsWith("Background ")) scene.Tally.Add(kind);
        else if (!reply.IsError || !reply.Text.EndsWith("already in progress")) throw Unexpected(link, command[0], reply);
    }

    // An entry has an id, a time, a duration, the arguments, the address, and the name of the connection.
    private void CheckSlowLog(Link link)
    {
        Reply log = link.Call("SLOWLOG", "GET", "-1");
        if (log.Kind != ReplyKind.Array) throw Unexpected(link, "SLOWLOG", log);
        foreach (Reply entry in log.Elements)
        {
            string command = string.Join(' ', entry.Elements[3].Elements.Select(static argument => argument.Text));
            if (IsOfClient($"SLOWLOG of {link.Server}", entry.Elements[4].Text, command)) scene.Tally.Add(Kind.SlowLogEntriesOfClients);
        }
    }

    private void CheckMonitor(Link link)
    {
        if (link.Call("MONITOR") is { Text: not "OK" } refusal) throw Unexpected(link, "MONITOR", refusal);
        long start = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(start).TotalMilliseconds < MonitorMs && link.AwaitInput(givesUp: static () => true))
        {
            string line = link.Read();
            Match head = MonitorLine().Match(line);
            if (!head.Success) throw new ViolationException($"MONITOR of {link.Server} shows {Frames.Print(line)}");
            if (IsOfClient($"MONITOR of {link.Server}", head.Groups[1].Value, line[head.Length..]))
                scene.Tally.Add(Kind.MonitorLinesOfClients);
        }
    }

    /// <summary>Checks a logged command, and returns whether it is a client's own. Others are from scripts or from other nodes.</summary>
    private bool IsOfClient(string log, string address, string command)
    {
        if (command.Contains(Identity.PasswordPrefix) || scene.Deployment.Secrets.Any(command.Contains))
            throw new ViolationException($"{log} shows a password under {address}: {Frames.Print(command)}");
        Identity? sender = Identity.At(address);
        Identity[] named = Identity.In(command);
        if (named.Length > 1) throw new ViolationException($"{log} shows a command with data of {string.Join<Identity>(" and ", named)}");
        if (sender is null || named.Length == 0) return false;
        if (sender != named[0])
            throw new ViolationException($"{log} shows a command of {named[0]} under {address}: {Frames.Print(command)}");
        return true;
    }

    private static Exception Unexpected(Link link, string command, Reply reply) =>
        reply.IsError && Frames.IsRefusal("-" + reply.Text) && link.WasDisturbed() ? new BrokenLinkException(reply.Text)
        : new ViolationException($"wrong reply from {link.Server} to {command}: {Frames.Print(reply.Text)}");

    // Redis shows no address for a connection that has been reset.
    [GeneratedRegex(@"^\+\d+\.\d+ \[0 (\S*)\] ")]
    private static partial Regex MonitorLine();
}
