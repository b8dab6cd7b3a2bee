using Hexad.Commands;
using Hexad.Serving;
using static Hexad.Searching.SearchCommands;

namespace Hexad.Searching;

/// <summary>The commands that compute something from the matches or the terms of an index.</summary>
[Command("FT.CURSOR", arity: -2, Flags.Module, Group.Module, since: "8.0.0",
    Summary = "Contains the subcommands for the cursors of aggregations.", Complexity = "Depends on the subcommand.",
    Categories = Acl.Search)]
public static class AggregateCommands
{
    [Command("FT.AGGREGATE", arity: -3, Reads, Group.Module, since: "8.0.0", syntax: "index query [ADDSCORES] [WITHCURSOR] [step+]",
        Summary = "Groups, sorts and transforms the documents that match a query.",
        Complexity = "O(N log M) for N matches and M results.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void Aggregate(ref CommandContext call, Session session, SearchModule search) => search.Query(ref call, session);

    [Command("FT.HYBRID", arity: -7, Reads, Group.Module, since: "8.4.0",
        syntax: "index SEARCH query VSIM similar:{field vector} [COMBINE method:(RRF | LINEAR)] [step+]",
        Summary = "Returns the documents that rank best by a text query and by a vector together.",
        Complexity = "That of the two queries.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void Hybrid(ref CommandContext call, Session session, SearchModule search) => search.Query(ref call, session);

    [Command("FT.SPELLCHECK", arity: -3, Reads, Group.Module, since: "8.0.0",
        syntax: "index query [DISTANCE distance:integer] [TERMS terms:{use:(INCLUDE | EXCLUDE) dictionary}] [DIALECT version:integer]",
        Summary = "Returns corrections for the words of a query that no document has.",
        Complexity = "O(N * T) for N such words and T terms in the index.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void SpellCheck(ref CommandContext call, Session session, SearchModule search) => search.Query(ref call, session);

    [Command("FT.CURSOR|READ", arity: -4, Reads, Group.Module, since: "8.0.0", syntax: "index cursor:integer [COUNT count:integer]",
        Summary = "Returns the next rows of a cursor.", Complexity = "O(N) for N rows.", Categories = Acl.Search,
        Traits = Traits.Coordinates | Traits.NeedsNoWait)]
    public static void ReadCursor(ref CommandContext call, Session session, SearchModule search)
    {
        long rows = 0;
        if (call.Count != 4 && (call.Count != 6 || !call.IsKeyword(4, "COUNT"u8))) call.Reply.Error(SearchErrors.Syntax);
        else if (call.Count == 4 || call.TryLong(5, out rows)) Use(ref call, session, search, (int)long.Clamp(rows, 0, int.MaxValue));
    }

    [Command("FT.CURSOR|DEL", arity: 4, Reads, Group.Module, since: "8.0.0", syntax: "index cursor:integer",
        Summary = "Deletes a cursor.", Complexity = "O(1)", Categories = Acl.Search, Traits = Traits.Coordinates | Traits.NeedsNoWait)]
    public static void DeleteCursor(ref CommandContext call, Session session, SearchModule search) =>
        Use(ref call, session, search, Cursors.Delete);

    [Command("FT.CURSOR|GC", arity: -3, Reads, Group.Module, since: "8.0.0", syntax: "index [cursor:integer]",
        Summary = "Deletes the expired cursors of this node.", Complexity = "O(N) for N cursors.", Categories = Acl.Search,
        Traits = Traits.Coordinates | Traits.NeedsNoWait)]
    public static void SweepCursors(ref CommandContext call, Session session, SearchModule search) =>
        call.Reply.Integer(search.Cursors.Sweep());

    [Command("FT.CURSOR|HELP", arity: 2, Flags.Loading | Flags.Stale | Flags.Module, Group.Module, since: "8.0.0",
        Summary = "Lists the subcommands of FT.CURSOR.", Complexity = "O(1)", Categories = Acl.Search)]
    public static void Help(ref CommandContext call) => HelpText.Write(call.Reply, "FT.CURSOR",
    [
        "READ <index> <cursor> [COUNT <count>]", "    Return the next rows, and the cursor, which is 0 after the last row.",
        "DEL <index> <cursor>", "    Delete a cursor before its last row.",
        "GC <index>", "    Delete the expired cursors of this node now.",
    ]);

    private static void Use(ref CommandContext call, Session session, SearchModule search, int rows)
    {
        if (!call.TryLong(3, out long id, "Bad cursor ID"u8)) return;
        var caller = new Caller(search.Serving, session, call.Reply, call.MayBlock);
        search.Cursors.Read(caller, id == (int)id ? (int)id : 0, rows);
        caller.WaitUnlessEnded();
    }
}
