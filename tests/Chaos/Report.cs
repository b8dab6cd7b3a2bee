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

    /// <summary>The first violations of each server, and a table with a column for each.</summary>
    public static string Table(Report[] reports, Settings settings)
    {
        (string Title, Func<Report, object> Cell)[] rows =
        [
            ("", static report => report.Server),
            ("faults", static report => report.Faults),
            ("primaries replaced", static report => report.Failovers),
            ("reads checked", static report => report.Reads),
            ("writes of unknown outcome", static report => report.Unknown),
            ("writes acknowledged", static report => report.Acknowledged),
            ("writes lost", static report => report.Lost),
            .. settings.Kinds.Distinct().Select(static kind =>
                ($"  {Describe(kind)}", (Func<Report, object>)(report => report.Excused[kind]))),
            ("  beyond Hexad's promise", static report => report.Lost - report.Excused.Values.Sum()),
            ("writes lost though WAIT counted a replica", static report => report.LostAfterWait),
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
