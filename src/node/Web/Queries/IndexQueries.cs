using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Http;

namespace Hexad.Web;

/// <summary>
/// /query.json and /explain.json: FT.SEARCH and FT.EXPLAIN as the viewer, with the parameters <c>index</c>, <c>query</c>, <c>dialect</c>
/// and <c>from</c>. A query returns no documents, which can have any size: the page asks the key browser for them.
/// </summary>
internal sealed class IndexQueries(NodeState node, ServingModule serving)
{
    private const int MaxCalls = 8, PageSize = 20, MaxResults = 1000, TimeoutMs = 1000;

    private readonly List<(ViewerCall Call, Action<WebResponse> Respond)> _calls = [];

    public MonotonicMs NextWake => new(_calls.Count == 0 ? long.MaxValue : _calls.Min(static open => open.Call.Deadline.Value));

    public void Ask(HttpRequest request, Viewer viewer, Link link, WebModule web, Action<WebResponse> respond)
    {
        var query = new QueryString(request.Query);
        if ((web.Keys.Refusal(viewer.User, viewer.IsLocal) ?? Refusal(query)) is { } refusal)
        {
            respond(ReportAnswer.Failure(refusal).ToResponse());
            return;
        }

        bool explains = request.Path == "/explain.json";
        string options = (explains ? "" : $"NOCONTENT WITHSCORES LIMIT {FirstResult(query)} {PageSize} TIMEOUT {TimeoutMs}")
            + (query["dialect"] is { Length: > 0 } dialect ? $" DIALECT {dialect}" : "");
        var call = new ViewerCall(node, serving, viewer, link,
            explains ? QueryJson.Explanation : (reply, elapsedUs) => QueryJson.Results(node, reply, elapsedUs));
        _calls.Add((call, respond));
        call.Run([
            explains ? [.. "FT.EXPLAIN"u8] : [.. "FT.SEARCH"u8], IndexName(query, web.Info()), query.BytesOf("query")!,
            .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Encoding.ASCII.GetBytes),
        ]);
    }

    public void Tick()
    {
        if (_calls.Count == 0) return;
        foreach ((ViewerCall call, Action<WebResponse> respond) in _calls.FindAll(open => node.Now.Monotonic >= open.Call.Deadline))
        {
            _calls.Remove((call, respond));
            respond(call.End().ToResponse());
        }
    }

    private string? Refusal(QueryString query) =>
        query.BytesOf("index") is null || query.BytesOf("query") is null ? "ERR A query needs the parameters index and query."
        : query["dialect"] is not ("" or "1" or "2" or "3" or "4") ? "ERR dialect must be 1, 2, 3 or 4."
        : FirstResult(query) is null ? $"ERR from must be a number up to {MaxResults - PageSize}."
        : _calls.Count >= MaxCalls ? "UNAVAILABLE Too many queries of the dashboard are running." : null;

    private static int? FirstResult(QueryString query) => query["from"].Length == 0 ? 0
        : int.TryParse(query["from"], NumberStyles.None, CultureInfo.InvariantCulture, out int from) && from <= MaxResults - PageSize
            ? from : null;

    // The page knows a name as it is shown, perhaps with escapes or cut.
    private static byte[] IndexName(QueryString query, IInfoSections info)
    {
        string shown = query["index"];
        return info.Indexes.Where(index => NodeReport.NameOf(index) == shown).Select(static index => LosslessUtf8.GetBytes(index.Name))
            .FirstOrDefault() ?? query.BytesOf("index")!;
    }
}
