// The connections on which one runner closes and reopens the members of a source. CONFIG SET has no condition, so the connection is the
// fencing token:
//
//   takes the record ─▶ connects, and lists the other runners' connections ─▶ still has the record ─▶ disconnects those ─▶ acts
//
// Whatever a paused runner sends later is lost with its connection, and on a new one it does not pass the third step.
using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

internal sealed class SourceFence(SourceServer source, IEnumerable<Endpoint> addresses) : IDisposable
{
    public const string AfterInterruption = "If the source replies NOREPLICAS, an interrupted cut-over has closed it. "
        + $"Send this to it and its replicas, with your former number: CONFIG SET {MemberFence.Count} 0";

    public const int TimeoutMs = 5_000;

    public MemberFence[] Members { get; } = [.. addresses.Select(static address => new MemberFence(address))];

    /// <summary>After <see cref="Finish"/>: the members that may take writes, and that no service watches.</summary>
    public List<FenceGap> Gaps { get; } = [];

    /// <summary>Servers that only the record of an earlier attempt names. No member lists them, so a silent one has stopped.</summary>
    public Endpoint[] Former { get; init; } = [];

    /// <summary>Whether the last step has failed on a server that may be running.</summary>
    public bool StaysOpen(MemberFence member) =>
        member.Failure is { IsAbsent: false } && (member.IsConnected || !Former.Contains(member.Address));

    public MemberFence? At(Endpoint address) => Array.Find(Members, member => member.Address == address);

    public void Connect(CutOverLease lease)
    {
        InParallel(Members, member => member.Connect(source));
        try
        {
            lease.Confirm();
        }
        catch (ImportException)
        {
            Dispose();
            throw;
        }

        Try(Members, static member => member.DisconnectEarlierRunners());
    }

    /// <summary>Connects, and tries all that closing needs, without a change. A member that would stay open has a failure.</summary>
    public void Check()
    {
        InParallel(Members, member => member.ConnectToCheck(source));
        Try(Members, static member => member.CheckClosable());
    }

    /// <summary>After <see cref="Check"/>: the members that can be closed, but cannot store that.</summary>
    public FenceGap[] GapsAfterRestart(ClusterLog log)
    {
        MemberFence[] closable = Array.FindAll(Members, static member => member.Failure is null);
        IReadOnlyDictionary<Endpoint, string?> reasons = Ask(closable, static member => member.WhyNoRewrite());
        return
        [
            .. from member in closable
            let reason = reasons.GetValueOrDefault(member.Address)
            where reason is not null
            select new FenceGap(member.Address,
                $"After the cut-over, {member.Address} {AfterRestart(log)} ({reason}). Stop it for good then.", NeedsRestart: true),
        ];
    }

    /// <summary>Runs a step on all these members at once. Each notes its own failure.</summary>
    public static void Try(IEnumerable<MemberFence> members, Action<MemberFence> step, int timeoutMs = TimeoutMs) =>
        InParallel(members, member => member.Try(step, timeoutMs));

    /// <summary>The answers of those members that give one.</summary>
    public static IReadOnlyDictionary<Endpoint, T> Ask<T>(
        IEnumerable<MemberFence> members, Func<MemberFence, T> question, int timeoutMs = TimeoutMs)
    {
        ConcurrentDictionary<Endpoint, T> answers = [];
        Try(members, member => answers[member.Address] = question(member), timeoutMs);
        return answers;
    }

    /// <summary>Sends the clients away, and keeps the refusal through a restart. Returns the servers that cannot store it.</summary>
    public SourceInfo[] Finish(ClusterLog log)
    {
        List<string> warnings = [.. Members.Where(static member => member is { IsConnected: true, IsExclusive: false })
            .Select(static member => $"*** {MemberFence.WithoutRights(member.Address)}")];
        // One may have restarted since it was closed.
        Step(Members, "Closing", static member => member.Close(), "may accept writes, at the latest after a failover. Stop it");
        Gaps.AddRange(Members.Where(StaysOpen).Select(static member =>
            new FenceGap(member.Address, $"{member.Address} may still accept writes, which the cluster would lack. Stop it.")));
        MemberFence[] closed = Array.FindAll(Members, static member => member is { FormerCount: not null, IsConnected: true });
        Send("CLIENT KILL TYPE normal", "keeps its clients");
        Send("CLIENT KILL TYPE pubsub", "keeps its subscribers");
        Send("CONFIG REWRITE", AfterRestart(log));
        MemberFence[] failed = Array.FindAll(closed, static member => member.Failure is not null);
        IReadOnlyDictionary<Endpoint, SourceInfo> unsaved = Ask(failed, static member => member.Describe());
        Gaps.AddRange(failed.Where(member => !log.Commands.IsOnMachine || !unsaved.ContainsKey(member.Address)).Select(static member =>
            new FenceGap(member.Address, $"{member.Address} refuses writes only until it is restarted. Stop it.", NeedsRestart: true)));
        if (closed.Length > 0)
            log.Line("The source refuses writes. To undo that, run this and CONFIG REWRITE. It will lack what was written to the cluster:");
        foreach (MemberFence member in closed) log.Line(UndoCommand(member, log));
        warnings.ForEach(log.Warn);
        return [.. unsaved.Values];

        void Send(string command, string consequence) => Step(closed, command, member => member.Call(command.Split(' ')), consequence);

        void Step(MemberFence[] members, string name, Action<MemberFence> step, string consequence)
        {
            Try(members, step);
            warnings.AddRange(members.Where(static member => member.Failure is not null)
                .Select(member => $"*** {name} has failed ({member.Failure!.Message}), so {member.Address} {consequence}"));
        }
    }

    public string UndoCommand(MemberFence member, ClusterLog log) => ClusterLog.CommandsFor(log.Form, source.Login)
        .Node(member.Address.Host, member.Address.Port, $"CONFIG SET {MemberFence.Count} {member.FormerCount ?? 0}");

    public void Dispose() => Array.ForEach(Members, static member => member.Dispose());

    // See SourceWatch.
    private static string AfterRestart(ClusterLog log) => "will accept writes again if it is restarted"
        + (log.Commands.IsOnMachine ? " more than a day later. Until then, the service closes it again" : "");

    private static void InParallel(IEnumerable<MemberFence> members, Action<MemberFence> work)
    {
        Task[] tasks = [.. members.Select(member => Ambient.Spawn(() => work(member)))];
        foreach (Task task in tasks) Ambient.Wait(task);
    }
}
