using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.Searching;

/// <summary>Commands of RediSearch 1 that libraries still send. HGETALL and DEL do the same without asking every shard.</summary>
public static class DocumentCommands
{
    [Command("FT.GET", arity: 3, SearchCommands.Reads, Group.Module, since: "8.0.0", syntax: "index document",
        Summary = "Returns the fields of a document of an index.",
        Complexity = "O(N) where N is the number of fields.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void Get(ref CommandContext call, Session session, SearchModule search) => search.Query(ref call, session);

    [Command("FT.MGET", arity: -3, SearchCommands.Reads, Group.Module, since: "8.0.0", syntax: "index document+",
        Summary = "Returns the fields of several documents of an index.",
        Complexity = "O(N) where N is the number of fields.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void GetSeveral(ref CommandContext call, Session session, SearchModule search) => search.Query(ref call, session);

    [Command("FT.DEL", arity: -3, Flags.Write | Flags.Module, Group.Module, since: "8.0.0", syntax: "index document [DD]",
        Summary = "Deletes the key of a document of an index, with or without DD.",
        Complexity = "O(1)", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void Delete(ref CommandContext call, Session session, SearchModule search)
    {
        call.Propagation.Nothing();
        if (call.Count > 4 || (call.Count == 4 && !call.IsKeyword(3, "DD"u8))) call.Reply.Error(ErrorReplies.Syntax);
        else search.Query(ref call, session);
    }
}
