using System;
using System.Linq;

namespace Hexad.Engine.Tests.Searching;

/// <summary>Replies in a form that is easy to compare.</summary>
internal static class SearchReplies
{
    public const string Create = "FT.CREATE i PREFIX 1 d SCHEMA t TEXT g TAG n NUMERIC";
    public const string Count = "FT.SEARCH i * LIMIT 0 0";
    public const string NoIndex = "-SEARCH_INDEX_NOT_FOUND";

    /// <summary>The values of a reply with spaces between them. Only an error keeps its sign.</summary>
    public static string Flat(string reply) => string.Join(' ', reply.Split("\r\n", StringSplitOptions.RemoveEmptyEntries)
        .Where(static line => line[0] is not ('*' or '$' or '%' or '~')).Select(static line => line.TrimStart(':', '+')));
}
