using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.SeriesQueries;

/// <summary>The commands that find time series by their labels, in all shards.</summary>
public static class LabelCommands
{
    private const Flags Reads = Flags.ReadOnly | Flags.Module;
    private const string Cost = "O(S*log(S)) where S is the number of series that meet the narrowest condition";

    [Command("TS.QUERYINDEX", arity: -2, Reads, Group.Module, since: "8.0.0", syntax: "filter+", Categories = Acl.TimeSeries,
        Summary = "Lists the time series whose labels match a filter.", Complexity = Cost + ".", Tips = "dont_cache",
        Traits = Traits.Coordinates)]
    public static void QueryIndex(ref CommandContext call, Session session, SeriesModule series) =>
        series.Run(call, session, LabelQueryKind.Keys);

    [Command("TS.QUERYLABELS", arity: -2, Reads, Group.Module, since: "8.10.0", syntax: "listed:(LABELS | VALUES label) [FILTER filter+]",
        Categories = Acl.TimeSeries, Summary = "Lists the names of the labels of time series, or the values of one label.",
        Complexity = Cost + ".", Tips = "dont_cache", Traits = Traits.Coordinates)]
    public static void QueryLabels(ref CommandContext call, Session session, SeriesModule series) =>
        series.Run(call, session, LabelQueryKind.Labels);

    [Command("TS.MGET", arity: -3, Reads, Group.Module, since: "8.0.0", syntax: "[LATEST] " + LabelQuery.FilterSyntax,
        Categories = Acl.TimeSeries, Summary = "Returns the newest sample of each time series that matches a filter.",
        Complexity = Cost + ".", Tips = "dont_cache", Traits = Traits.Coordinates)]
    public static void Get(ref CommandContext call, Session session, SeriesModule series) =>
        series.Run(call, session, LabelQueryKind.Newest);

    [Command("TS.MRANGE", arity: -4, Reads, Group.Module, since: "8.0.0", syntax: LabelQuery.RangeSyntax, Categories = Acl.TimeSeries,
        Summary = "Returns a range of each time series that matches a filter, or of groups of them.",
        Complexity = Cost + ", plus TS.RANGE for each match.", Tips = "dont_cache", Traits = Traits.Coordinates)]
    public static void Range(ref CommandContext call, Session session, SeriesModule series) =>
        series.Run(call, session, LabelQueryKind.Range);

    [Command("TS.MREVRANGE", arity: -4, Reads, Group.Module, since: "8.0.0", syntax: LabelQuery.RangeSyntax, Categories = Acl.TimeSeries,
        Summary = "Returns a range of each time series that matches a filter, or of groups of them, the newest samples first.",
        Complexity = Cost + ", plus TS.RANGE for each match.", Tips = "dont_cache", Traits = Traits.Coordinates)]
    public static void ReverseRange(ref CommandContext call, Session session, SeriesModule series) =>
        series.Run(call, session, LabelQueryKind.ReverseRange);

    [Command("TIMESERIES.REFRESHCLUSTER", arity: -1, Flags.Module | Flags.NoScript, Group.Module, since: "8.0.0",
        Categories = Acl.TimeSeries, Summary = "Does nothing: queries of time series always know the shards.", Complexity = "O(1)")]
    public static void RefreshCluster(ref CommandContext call, Session session) => call.Reply.Ok();
}
