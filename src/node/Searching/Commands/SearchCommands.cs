using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>The commands that read indexes and their definitions.</summary>
public static class SearchCommands
{
    public const Flags Reads = Flags.ReadOnly | Flags.Module;

    private const int TermsPerCommand = 1000;

    [Command("FT.SEARCH", arity: -3, Reads, Group.Module, since: "8.0.0",
        syntax: "index query [NOCONTENT] [VERBATIM] [WITHSCORES] [RETURN fields:{count:integer field+}] "
            + "[SORTBY sort:{field [order:(ASC | DESC)]}] [LIMIT range:{offset:integer num:integer}] [TIMEOUT milliseconds:integer] "
            + "[PARAMS parameters:{count:integer pairs:{name value}+}] [DIALECT version:integer] [option+]",
        Summary = "Returns the documents of an index that match a query.",
        Complexity = "O(N) where N is the number of matches.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void Search(ref CommandContext call, Session session, SearchModule search) => search.Query(ref call, session);

    [Command("FT.INFO", arity: 2, Reads, Group.Module, since: "8.0.0", syntax: "index",
        Summary = "Returns the definition of an index, its size, and the progress of its build.",
        Complexity = "O(1)", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void Info(ref CommandContext call, Session session, SearchModule search) => search.Query(ref call, session);

    [Command("FT.TAGVALS", arity: 3, Reads, Group.Module, since: "8.0.0", syntax: "index field",
        Summary = "Returns the distinct values of a TAG field.",
        Complexity = "O(N) where N is the number of values.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void TagValues(ref CommandContext call, Session session, SearchModule search) => search.Query(ref call, session);

    [Command("FT.PROFILE", arity: -5, Reads, Group.Module, since: "8.0.0",
        syntax: "index kind:(SEARCH | AGGREGATE | HYBRID) [LIMITED] QUERY query+",
        Summary = "Runs a query, and returns its result and what it has cost.",
        Complexity = "That of the query.", Categories = Acl.Search, Traits = Traits.Coordinates)]
    public static void Profile(ref CommandContext call, Session session, SearchModule search) => search.Query(ref call, session);

    [Command("FT.EXPLAIN", arity: -3, Reads, Group.Module, since: "8.0.0", syntax: "index query [option+]",
        Summary = "Returns the tree into which a query is parsed.",
        Complexity = "O(N) where N is the length of the query.", Categories = Acl.Search,
        Traits = Traits.Coordinates | Traits.NeedsNoWait)]
    public static void Explain(ref CommandContext call, Session session, SearchModule search) =>
        Explain(ref call, session, search, static (reply, text) => reply.Bulk(text));

    [Command("FT.EXPLAINCLI", arity: -3, Reads, Group.Module, since: "8.0.0", syntax: "index query [option+]",
        Summary = "Returns the tree into which a query is parsed, line by line.",
        Complexity = "O(N) where N is the length of the query.", Categories = Acl.Search,
        Traits = Traits.Coordinates | Traits.NeedsNoWait)]
    public static void ExplainLines(ref CommandContext call, Session session, SearchModule search) =>
        Explain(ref call, session, search, static (reply, text) => Write(reply, [.. text.Split('\n')]));

    [Command("FT._LIST", arity: 1, Reads, Group.Module, since: "8.0.0",
        Summary = "Lists the names of all indexes.",
        Complexity = "O(N) where N is the number of indexes.", Categories = Acl.Search,
        Traits = Traits.Coordinates | Traits.NeedsNoWait)]
    public static void List(ref CommandContext call, Session session, SearchModule search) =>
        search.Read(ref call, session, static (catalog, reply) => WriteNames(reply, catalog.All(EntryKind.Index)));

    [Command("FT.ALIASLIST", arity: 2, Reads, Group.Module, since: "8.0.0", syntax: "index",
        Summary = "Lists the aliases of an index.",
        Complexity = "O(N) where N is the number of all aliases.", Categories = Acl.Search,
        Traits = Traits.Coordinates | Traits.NeedsNoWait)]
    public static void ListAliases(ref CommandContext call, Session session, SearchModule search) =>
        ReadIndex(ref call, session, search, static (catalog, index, reply) => WriteNames(reply, catalog.AliasesOf(index.Name)));

    [Command("FT.SYNDUMP", arity: 2, Reads, Group.Module, since: "8.0.0", syntax: "index",
        Summary = "Returns the synonyms of an index, each with its groups.",
        Complexity = "O(N) where N is the number of synonyms.", Categories = Acl.Search,
        Traits = Traits.Coordinates | Traits.NeedsNoWait)]
    public static void DumpSynonyms(ref CommandContext call, Session session, SearchModule search) =>
        ReadIndex(ref call, session, search, static (_, index, reply) =>
        {
            var terms = index.Synonyms.GroupBy(static synonym => synonym.Term, static synonym => synonym.Group).ToList();
            reply.Map(terms.Count);
            foreach (IGrouping<string, string> groups in terms)
            {
                reply.Bulk(groups.Key);
                Write(reply, [.. groups]);
            }
        });

    [Command("FT.DICTDUMP", arity: 2, Reads, Group.Module, since: "8.0.0", syntax: "dictionary",
        Summary = "Returns the terms of a dictionary.",
        Complexity = "O(N) where N is the number of terms.", Categories = Acl.Search,
        Traits = Traits.Coordinates | Traits.NeedsNoWait)]
    public static void DumpDictionary(ref CommandContext call, Session session, SearchModule search)
    {
        string name = LosslessUtf8.GetString(call[1]);
        search.Read(ref call, session, (catalog, reply) => Write(reply, [.. catalog.Dictionary(name) ?? []], isSet: true));
    }

    [Command("FT._DEFINITIONS", arity: 1, Reads, Group.Module, since: "8.0.0",
        Summary = "Returns the commands that create all indexes, synonyms, aliases and dictionaries.",
        Complexity = "O(N) where N is their size.", Categories = Acl.Search,
        Traits = Traits.Coordinates | Traits.NeedsNoWait)]
    public static void Definitions(ref CommandContext call, Session session, SearchModule search) =>
        search.Read(ref call, session, static (catalog, reply) =>
        {
            List<List<string>> commands = [.. catalog.Definitions.SelectMany(CommandsOf)];
            foreach (var terms in catalog.All(EntryKind.Term).GroupBy(static entry => entry.Name, static entry => entry.Term))
                foreach (string[] some in terms.Chunk(TermsPerCommand)) commands.Add(["FT.DICTADD", terms.Key, .. some]);
            reply.Array(commands.Count);
            foreach (List<string> command in commands) Write(reply, command);
        });

    private static IEnumerable<List<string>> CommandsOf(CatalogEntry entry)
    {
        if (entry.Kind == EntryKind.Alias) yield return ["FT.ALIASADD", entry.Name, entry.Target];
        if (entry.Definition is not { } index) yield break;
        yield return ["FT.CREATE", .. index.ToArguments().Select(static argument => LosslessUtf8.GetString(argument))];
        foreach (var terms in index.Synonyms.GroupBy(static synonym => synonym.Group, static synonym => synonym.Term))
            foreach (string[] some in terms.Chunk(TermsPerCommand)) yield return ["FT.SYNUPDATE", entry.Name, terms.Key, .. some];
    }

    private static void Explain(ref CommandContext call, Session session, SearchModule search, Action<ReplyWriter, string> write)
    {
        List<byte[]> arguments = [.. SearchCall.Of(call).Arguments.Skip(2)];
        ReadIndex(ref call, session, search, (_, index, reply) =>
        {
            if (SearchRequest.Parse(index, search.Settings.Current, arguments, out SearchRequest? request) is { } error) reply.Error(error);
            else write(reply, QueryExplanation.Of(request!.Query));
        });
    }

    private static void ReadIndex(
        ref CommandContext call, Session session, SearchModule search, Action<Catalog, IndexDefinition, ReplyWriter> write)
    {
        string name = LosslessUtf8.GetString(call[1]);
        search.Read(ref call, session, (catalog, reply) =>
        {
            if (catalog.Resolve(name) is { } index) write(catalog, index.Definition!, reply);
            else reply.Error(SearchErrors.NoIndex(name));
        });
    }

    private static void WriteNames(ReplyWriter reply, IEnumerable<CatalogEntry> entries) =>
        Write(reply, [.. entries.Select(static entry => entry.Name)], isSet: true);

    private static void Write(ReplyWriter reply, List<string> texts, bool isSet = false)
    {
        if (isSet) reply.Set(texts.Count);
        else reply.Array(texts.Count);
        foreach (string text in texts) reply.Bulk(text);
    }
}
