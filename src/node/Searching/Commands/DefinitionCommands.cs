using System;
using System.Collections.Generic;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.Searching;

/// <summary>The commands that change definitions. <see cref="SearchAliases"/> has the names by which Redis propagates them.</summary>
public static class DefinitionCommands
{
    private const Flags Removes = Flags.Write | Flags.Module, Adds = Removes | Flags.DenyOom;

    [Command("FT.CREATE", arity: -5, Adds, Group.Module, since: "8.0.0",
        syntax: "index [ON type:(HASH | JSON)] [PREFIX prefixes:{count:integer prefix+}] [option+] "
            + "SCHEMA fields:{field [AS alias] kind:(TEXT | TAG | NUMERIC | GEO | GEOSHAPE | VECTOR) [field-option+]}+",
        Summary = "Creates an index of hashes or JSON documents.",
        Complexity = "O(1), and O(N) in the background for N keys.", Categories = Acl.Search,
        Traits = Traits.Coordinates | Traits.CreatesIndex)]
    public static void Create(ref CommandContext call, Session session, SearchModule search)
    {
        if (call.Db.Index != 0) call.Reply.Error(SearchErrors.OtherDatabase);
        else search.Change(ref call, session, ChangeKind.Create);
    }

    [Command("FT.ALTER", arity: -6, Adds, Group.Module, since: "8.0.0",
        syntax: "index [SKIPINITIALSCAN] SCHEMA action:{ADD field} definition+",
        Summary = "Adds fields to an index.",
        Complexity = "O(1), and O(N) in the background for N keys.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void Alter(ref CommandContext call, Session session, SearchModule search) =>
        search.Change(ref call, session, ChangeKind.Alter);

    [Command("FT.DROPINDEX", arity: -2, Removes, Group.Module, since: "8.0.0", syntax: "index [DD]",
        Summary = "Removes an index, and with DD the keys of its documents.",
        Complexity = "O(1), or O(N) for N deleted keys.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void DropIndex(ref CommandContext call, Session session, SearchModule search) =>
        Drop(ref call, session, search, "DD"u8, deletesByDefault: false);

    [Command("FT.DROP", arity: -2, Removes, Group.Module, since: "8.0.0", syntax: "index [KEEPDOCS]",
        Summary = "Removes an index, and without KEEPDOCS the keys of its documents.",
        Complexity = "O(1), or O(N) for N deleted keys.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void Drop(ref CommandContext call, Session session, SearchModule search) =>
        Drop(ref call, session, search, "KEEPDOCS"u8, deletesByDefault: true);

    [Command("FT.ALIASADD", arity: 3, Adds, Group.Module, since: "8.0.0", syntax: "alias index",
        Summary = "Adds another name for an index.",
        Complexity = "O(1)", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void AddAlias(ref CommandContext call, Session session, SearchModule search) =>
        search.Change(ref call, session, ChangeKind.AddAlias);

    [Command("FT.ALIASUPDATE", arity: 3, Adds, Group.Module, since: "8.0.0", syntax: "alias index",
        Summary = "Adds an alias, or moves it to another index.",
        Complexity = "O(1)", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void UpdateAlias(ref CommandContext call, Session session, SearchModule search) =>
        search.Change(ref call, session, ChangeKind.UpdateAlias);

    [Command("FT.ALIASDEL", arity: 2, Removes, Group.Module, since: "8.0.0", syntax: "alias",
        Summary = "Removes an alias.",
        Complexity = "O(1)", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void DeleteAlias(ref CommandContext call, Session session, SearchModule search) =>
        search.Change(ref call, session, ChangeKind.DeleteAlias);

    [Command("FT.SYNUPDATE", arity: -4, Adds, Group.Module, since: "8.0.0", syntax: "index group [SKIPINITIALSCAN] term+",
        Summary = "Adds terms to a group of synonyms.",
        Complexity = "O(1), and O(N) in the background for N keys.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void UpdateSynonyms(ref CommandContext call, Session session, SearchModule search) =>
        search.Change(ref call, session, ChangeKind.AddSynonyms);

    [Command("FT.DICTADD", arity: -3, Adds, Group.Module, since: "8.0.0", syntax: "dictionary term+",
        Summary = "Adds terms to a dictionary for FT.SPELLCHECK.",
        Complexity = "O(N) where N is the number of terms.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void AddTerms(ref CommandContext call, Session session, SearchModule search) =>
        search.Change(ref call, session, ChangeKind.AddTerms);

    [Command("FT.DICTDEL", arity: -3, Removes, Group.Module, since: "8.0.0", syntax: "dictionary term+",
        Summary = "Removes terms from a dictionary.",
        Complexity = "O(N) where N is the number of terms.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void DeleteTerms(ref CommandContext call, Session session, SearchModule search) =>
        search.Change(ref call, session, ChangeKind.DeleteTerms);

    [Command("FT._RESTOREIFNX", arity: 4, Adds, Group.Module, since: "8.0.0", syntax: "SCHEMA version:integer payload",
        Summary = "Creates an index from the definition that Redis sends in a slot migration.",
        Complexity = "O(1), and O(N) in the background for N keys.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void Restore(ref CommandContext call, Session session, SearchModule search) =>
        search.Change(ref call, session, ChangeKind.Restore);

    [Command("FT._MERGE", arity: 2, Removes | Flags.Admin | Flags.NoScript, Group.Module, since: "8.0.0", syntax: "payload",
        Summary = "Stores definitions with their versions on this shard, or with an empty payload forgets all. Replication uses it.",
        Complexity = "O(N) where N is their size.", Categories = Acl.Search,
        Traits = Traits.Coordinates | Traits.NeedsNoWait, Feature = "search-catalog")]
    public static void Merge(ref CommandContext call, Session session, SearchModule search)
    {
        if (!new ReadableKeys(session.User, SearchCall.Of(call)).AllowAll([], KeyAccess.Read | KeyAccess.Write))
        {
            call.Reply.Error(SearchErrors.MayNotMerge);
            return;
        }

        List<CatalogEntry>? entries = CatalogEntry.Decode(call[1].ToArray());
        call.Propagation.Nothing();
        if (entries is []) search.Definitions.Reset();
        else search.Definitions.Merge(entries ?? []);
        if (entries is null) call.Reply.Error(SearchErrors.BadMessage);
        else call.Reply.Ok();
    }

    // Older clients send an empty argument for the default.
    private static void Drop(ref CommandContext call, Session session, SearchModule search, ReadOnlySpan<byte> other, bool deletesByDefault)
    {
        if (call.Count > 3) call.Reply.Error(ErrorReplies.WrongArity(call.Row.Name));
        else if (call.Count == 2 || call[2].IsEmpty) search.Change(ref call, session, ChangeKind.Drop, deletesByDefault);
        else if (call.IsKeyword(2, other)) search.Change(ref call, session, ChangeKind.Drop, !deletesByDefault);
        else if (call.IsKeyword(2, "_FORCEKEEPDOCS"u8)) search.Change(ref call, session, ChangeKind.Drop);
        else call.Reply.Error(SearchErrors.UnknownArgument(call[2].ToArray()));
    }
}
