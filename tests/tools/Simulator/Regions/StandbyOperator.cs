using System;
using System.Collections.Generic;
using System.Threading.Tasks;
using Hexad.Control;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Simulator.Load;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Regions;

/// <summary>
/// Sends the commands of the tool, each to any port. A run of the tool ends at an error, and often dies before a reply, while its command
/// may still take effect. The operator then runs it again. This goes on beside the faults, so it does not use the timeline.
/// </summary>
internal sealed class StandbyOperator(World world, SeededRandom random) : IScheduled
{
    private const long PatienceUs = 8_000_000, PauseUs = 300_000;
    private const int MostDeaths = 3;

    private readonly Dictionary<long, Action> _timers = [];
    private long _lastTimer;
    private int _deathsLeft;

    /// <summary>Why the last run has not succeeded.</summary>
    public string Obstacle { get; private set; } = "";

    /// <summary>The host name of a cluster's load balancer.</summary>
    public static string BalancerOf(VirtualCluster cluster) => $"region-{cluster.Seats[0].Name[0]}";

    /// <summary>Returns the stamp that a promotion would have, once the first copy is complete.</summary>
    public Task<long> Follow(VirtualCluster standby, VirtualCluster source) => Repeat(async () =>
        await Order(standby, "FOLLOW", BalancerOf(source), "6379") is null ? null : await Promotable(standby));

    /// <summary>Returns the stamp of the data.</summary>
    public Task<long> Promote(VirtualCluster standby) => Repeat(async () => NumberOf(await Order(standby, "PROMOTE")));

    /// <summary>Follows the tool's own plan. Returns the stamp of the promotion.</summary>
    public Task<long> Switch(VirtualCluster from, VirtualCluster to) => Repeat(async () =>
    {
        if (await Look(from) is not { } old || await Look(to) is not { } next) return null;
        var plan = SwitchPlan.Of(old, next, CommandText.Plain);
        if (plan.Stage == SwitchStage.Done) return next.Status.Stamp;
        if (plan.Stage == SwitchStage.Refused)
        {
            to.Inspector.Story.Add(Obstacle = $"the tool refuses: {plan.Refusal} {old} {next}");
            return null;
        }

        long? stamp = plan.Stage == SwitchStage.Follow ? next.Status.Stamp
            : await Order(from, "SEAL") is { } last ? NumberOf(await Order(to, "PROMOTE", "ATLEAST", last)) : null;
        return stamp is null || await Order(from, "FOLLOW", BalancerOf(to), "6379", "AFTER", $"{stamp}") is null ? null : stamp;
    });

    /// <summary>The stamp that a promotion would have now; null if there is none, or no reply.</summary>
    public async Task<long?> Promotable(VirtualCluster standby) => await Status(standby) is { Stamp: > 0 and var stamp } ? stamp : null;

    /// <summary>Null without a reply.</summary>
    public async Task<StandbyStatus?> Status(VirtualCluster cluster)
    {
        if (await Call(cluster, isOrder: false, "CLUSTER", "STANDBY", "STATUS") is not { } text) return null;
        Obstacle = $"STATUS is {text}";
        string[] words = text.Split(' ');
        string Field(string name) => words[Array.IndexOf(words, name) + 1];
        return new StandbyStatus(Enum.Parse<StandbyState>(Field("state"), ignoreCase: true), Field("writable") == "1")
        {
            SourceStream = Field("source-stream"),
            Stamp = long.Parse(Field("stamp")),
            Cause = Field("cause"),
        };
    }

    void IScheduled.Fire(int kind, long argument)
    {
        if (_timers.Remove(argument, out Action? due)) due();
    }

    private static long? NumberOf(string? text) => text is null ? null : long.Parse(text);

    private async Task<long> Repeat(Func<Task<long?>> run)
    {
        for (_deathsLeft = MostDeaths; ;)
        {
            if (await run() is { } stamp)
            {
                _deathsLeft = 0;
                return stamp;
            }

            var pause = new TaskCompletionSource();
            After(random.Below(PauseUs), pause.SetResult);
            await pause.Task;
        }
    }

    private async Task<SwitchSide?> Look(VirtualCluster cluster) =>
        await Status(cluster) is { } status && await Call(cluster, isOrder: false, "INFO", "changes") is { } info
            ? new SwitchSide(BalancerOf(cluster), status, info.Split("changes_stream:") is [_, var rest] ? rest.Split('\r')[0] : null)
            : null;

    private Task<string?> Order(VirtualCluster cluster, params string[] words) =>
        Call(cluster, isOrder: true, ["CLUSTER", "STANDBY", .. words]);

    private Task<string?> Call(VirtualCluster cluster, bool isOrder, params string[] words)
    {
        var result = new TaskCompletionSource<string?>();
        NodeSeat seat = cluster.Seats[random.Below(cluster.Seats.Count)];
        string call = $"{string.Join(' ', words)} at {seat.Name}";
        bool dies = isOrder && _deathsLeft > 0 && random.Below(3) == 0;
        void End(Reply? reply, string outcome)
        {
            if (result.Task.IsCompleted) return;
            string? text = reply is { Sign: not '-' } ? reply.Value.Text : null;
            if (text is null) Obstacle = $"{call}: {outcome}";
            if (isOrder) cluster.Inspector.Story.Add($"{call}: {outcome}");
            result.SetResult(text);
        }

        if (dies) world.Counters.Count(Counter.KilledTools);
        if (dies) _deathsLeft--;
        if (dies) After(random.Below(random.Below(2) == 0 ? 5_000 : PauseUs), () => End(null, "the tool dies"));
        else After(PatienceUs, () => End(null, "no reply"));
        Endpoint port = random.Below(2) == 0 ? seat.Address : new Endpoint(seat.Machine.Address, seat.PrimaryPort);
        cluster.Operator.Send(port, dies ? null : reply => End(reply, reply?.Text ?? "no reply"), words);
        return result.Task;
    }

    private void After(long us, Action due)
    {
        _timers.Add(++_lastTimer, due);
        world.At(world.NowUs + us, this, 0, _lastTimer);
    }
}
