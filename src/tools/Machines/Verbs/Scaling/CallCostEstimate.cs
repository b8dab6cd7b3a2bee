// What a frequent call would cost on several shards. All its inputs are measured:
//
//   now           the average of its command in the primary's statistics
//   round trips   PING to another machine's node, three times: for the locks and sizes, the values, and the release
//   copies        its bytes, at the speed at which a temporary server copies its largest key
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The estimate for one call.</summary>
/// <param name="Observed">The call with its bytes and its rate.</param>
/// <param name="NowMs">Null if the primary has not run it since its start.</param>
/// <param name="TripsMs">The time of its round trips.</param>
/// <param name="CopyMs">Null if no sample could be measured.</param>
internal sealed record CallCostEstimate(ReportedCost Observed, double? NowMs, double TripsMs, double? CopyMs)
{
    private const int TripCount = 3, PingCount = 9, TimeoutMs = 10_000, MaxSampledCalls = 4;
    private const long LeastSampledBytes = 16 << 10, MaxSampleBytes = 64 << 20;

    public double ThenMs => (NowMs ?? 0) + TripsMs + (CopyMs ?? 0);

    public double? Factor => NowMs > 0 ? ThenMs / NowMs : null;

    /// <summary>The processor time of its copies, at its rate.</summary>
    public double Cores => (CopyMs ?? 0) * Observed.PerSecond / 1000;

    public string Text => $"{Observed.Call}, {Observed.PerSecond} times a second"
        + (Observed.Bytes < LeastSampledBytes ? "" : $", would copy {SizeOf(Observed.Bytes)} each time")
        + $": {(CopyMs is null ? "over" : "about")} {Rounded(ThenMs)} ms"
        + (Factor is { } factor ? $" instead of {Rounded(NowMs!.Value)} ms, or {Rounded(factor)} times as long" : "");

    public static List<CallCostEstimate> Measure(
        IReadOnlyList<ReportedCost> costs, MachineDirectory machine, NodeSession primary, ObservedCluster cluster)
    {
        if (costs.Count == 0) return [];
        string statistics = primary.Call("INFO", "commandstats").Text;
        // A replica spares the primary the dump, and one on another machine shows the network.
        ObservedNode node = cluster.Nodes.OrderBy(it => (!it.Self.IsSlave, it.Host == machine.Settings.Address)).First();
        CallResult<Connection> opened = NodeClient.Open(new Endpoint(node.Host, node.Port), machine.Login, new CallTimeouts(TimeoutMs));
        using Connection other = opened.IsOk ? opened.Value : throw new MachineException($"{node.Address}: {opened.Error.Message}");
        other.Call("READONLY");
        double tripsMs = TripCount * Enumerable.Range(0, PingCount).Select(_ => PingMs(other)).Order().ElementAt(PingCount / 2);
        return [.. costs.Select((cost, index) => new CallCostEstimate(cost, AverageMs(statistics, cost.Call), tripsMs,
            cost.Bytes < LeastSampledBytes ? 0 : index < MaxSampledCalls ? CopyMsOf(cost, other) : null))];
    }

    public static string Rounded(double value) =>
        value.ToString(value >= 10 ? "F0" : value >= 1 ? "0.#" : "0.###", CultureInfo.InvariantCulture);

    private static string SizeOf(long bytes) => bytes < 1 << 20 ? $"{bytes >> 10} KB" : $"{Rounded(bytes / (double)(1 << 20))} MB";

    private static double PingMs(Connection connection)
    {
        long began = Ambient.Timestamp;
        connection.Call("PING");
        return Ambient.Elapsed(began).TotalMilliseconds;
    }

    // The statistics have no line for a single script or function.
    private static double? AverageMs(string statistics, string call)
    {
        string[] commands = call == "MULTI" ? ["exec"] : InfoText.Field(statistics, $"cmdstat_{call}") is not null ? [call]
            : ["evalsha", "eval", "fcall"];
        string[][] lines = [.. commands.Select(name => InfoText.Field(statistics, $"cmdstat_{name}")?.Split('=', ',')).OfType<string[]>()];
        double count = lines.Sum(static fields => CNumber.Real(fields[1]));
        return count == 0 ? null : lines.Sum(static fields => CNumber.Real(fields[3])) / count / 1000;
    }

    private static double? CopyMsOf(ReportedCost cost, Connection node)
    {
        if (cost.Key is not { } key || node.Call("SELECT", $"{cost.Database}").IsError) return null;
        long bytes = node.Call(["MEMORY"u8.ToArray(), "USAGE"u8.ToArray(), key]).Integer;
        if (bytes is 0 or > MaxSampleBytes || node.Call(["DUMP"u8.ToArray(), key]) is not { IsError: false, IsNull: false } dump)
            return null;
        return CopyTiming.MsOf(dump.Bytes) * cost.Bytes / bytes;
    }
}
