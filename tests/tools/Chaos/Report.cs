using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace Hexad.Chaos;

/// <summary>The result of one server. Only Hexad is judged: the promises are not those of the other servers.</summary>
internal sealed record Report(string Server, bool IsJudged, int Faults, int Failovers, long Acknowledged, long Reads, long Unknown,
    int Lost, int LostAfterWait, Dictionary<FaultKind, int> Excused, string[] Violations)
{
    private const int PrintedViolations = 5;

    public int HandOvers { get; init; }

    /// <summary>How often a durable shard has stopped, and gone on by TAKEOVER.</summary>
    public int Takeovers { get; init; }

    /// <summary>The lost writes for which WAIT, in the place of durability, had counted no replica.</summary>
    public int Unconfirmed { get; init; }

    /// <summary>The number of keys in which a write took effect twice.</summary>
    public int Doubled { get; init; }

    /// <summary>The number of keys without a lost write, of which a read returned old data, or data that was lost later.</summary>
    public int Stale { get; init; }

    /// <summary>Null without the load through primary-port.</summary>
    public TransactionCounts? Transactions { get; init; }

    /// <summary>Null without a reader of changes.</summary>
    public ChangeCounts? Changes { get; init; }

    /// <summary>How many buckets of time series were compared with their sources.</summary>
    public long Buckets { get; init; }

    /// <summary>The first violations of each server, and a table with a column for each.</summary>
    public static string Table(Report[] reports, Settings settings)
    {
        (string Title, Func<Report, object> Cell)[] none = [], rows =
        [
            ("", static report => report.Server),
            ("faults", static report => report.Faults),
            ("elections that replaced a primary", static report => report.Failovers),
            ("planned hand-overs", static report => report.HandOvers),
            .. settings.IsDurable ? [("stops that TAKEOVER ended", static report => report.Takeovers)] : none,
            ("reads checked", static report => report.Reads),
            ("writes of unknown outcome", static report => report.Unknown),
            ("writes acknowledged", static report => report.Acknowledged),
            ("writes lost", static report => report.Lost),
            .. settings.Kinds.Distinct().Select(static kind =>
                ($"  {Describe(kind)}", (Func<Report, object>)(report => report.Excused[kind]))),
            .. settings.IsDurable ? [("  when WAIT had counted no replica", static report => report.Unconfirmed)] : none,
            ("  beyond Hexad's promise", static report => report.Lost - report.Excused.Values.Sum() - report.Unconfirmed),
            ("writes lost though WAIT counted a replica", static report => report.LostAfterWait),
            ("keys with a doubled write", static report => report.Doubled),
            ("keys with a stale read", static report => report.Stale),
            .. !settings.HasTransactions ? none :
            [
                ("transactions acknowledged", static report => report.Transactions!.Acknowledged),
                ("transactions of unknown outcome", static report => report.Transactions!.Unknown),
                ("slot moves begun", static report => report.Transactions!.Moves),
            ],
            .. !settings.HasChanges ? none :
            [
                ("changes read", static report => report.Changes!.Changes),
                ("  acknowledged writes looked for", static report => report.Changes!.Writes),
                ("  eras", static report => report.Changes!.Eras),
            ],
            .. settings.HasSeries ? [("buckets of time series checked", static report => report.Buckets)] : none,
            ("violations of Hexad's promise", static report => report.Violations.Length),
            ("verdict", static report => !report.IsJudged ? "not judged" : report.Violations.Length == 0 ? "kept" : "BROKEN"),
        ];
        var text = new StringBuilder();
        foreach (Report report in reports.Where(static report => report.Violations.Length > 0))
        {
            foreach (string violation in report.Violations.Take(report.IsJudged ? PrintedViolations : 1))
                text.Append($"{report.Server}: {violation}\n");
        }

        text.Append($"\n{settings.Shards} x {settings.Replicas + 1} nodes on {Network.MachineCount} machines, ");
        text.Append($"{settings.Mode.Promise.Name}, node timeout {settings.NodeTimeoutMs} ms");
        text.Append(settings.SkewMs > 0 ? $", clocks {settings.SkewMs} ms apart" : "");
        text.Append(settings.IsDurable ? ", durable shards, or else WAIT 1" : "");
        text.Append(settings.AlwaysWaits ? ", WAIT after each write" : "").Append(settings.IsStrict ? ", no loss allowed\n" : "\n");
        int titleWidth = rows.Max(static row => row.Title.Length), width = reports.Max(static report => report.Server.Length) + 4;
        foreach ((string title, Func<Report, object> cell) in rows)
            text.Append(title.PadRight(titleWidth)).AppendJoin("", reports.Select(each => $"{cell(each)}".PadLeft(width))).Append('\n');
        return text.ToString();
    }

    private static string Describe(FaultKind kind) => kind switch
    {
        FaultKind.Kill => "when a primary was killed",
        FaultKind.Isolate => "when a machine was cut off",
        FaultKind.Pause => "when a primary was paused",
        FaultKind.OneWayCut => "when a machine was not heard",
        _ => "when a whole shard was killed",
    };
}
