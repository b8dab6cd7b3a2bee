using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Access;
using Hexad.Core;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>The changes of definitions. Messages have these numbers.</summary>
internal enum ChangeKind
{
    Create, Restore, Alter, Drop, AddSynonyms, AddAlias, UpdateAlias, DeleteAlias, AddTerms, DeleteTerms,
}

/// <summary>What a command would change in a catalog. It changes nothing itself.</summary>
internal sealed class CatalogChange
{
    /// <summary>A node looks at each index ten times a second.</summary>
    public const int MaxIndexes = 10_000;

    /// <summary>A load takes the catalog in one step.</summary>
    public const long MaxCatalogBytes = 64L << 20;

    public const int MaxTermsInCall = 10_000;

    private readonly Catalog _catalog;
    private readonly ReadableKeys _rights;
    private readonly IReadOnlyList<byte[]> _arguments;

    // The forms that Redis propagates, as FT._CREATEIFNX, succeed if their work is done already.
    private readonly bool _isLenient;

    // What a primary has accepted is beyond the limits and rules for clients.
    private readonly bool _isRepeated;

    /// <param name="catalog">The definitions.</param>
    /// <param name="kind">What the command does.</param>
    /// <param name="request">The call, with a name at least.</param>
    /// <param name="user">Who calls; null for the node itself.</param>
    /// <param name="isRepeated">Whether it comes from a stream or a log.</param>
    public CatalogChange(Catalog catalog, ChangeKind kind, SearchCall request, SessionUser? user, bool isRepeated = false)
    {
        (_catalog, _arguments, _rights, _isRepeated) = (catalog, request.Arguments, new ReadableKeys(user, request), isRepeated);
        _isLenient = Text(0).Contains("IF", StringComparison.OrdinalIgnoreCase);
        Error = kind switch
        {
            ChangeKind.Create => Create(),
            ChangeKind.Restore when _arguments.Count > 3 => Restore(),
            ChangeKind.Alter => WithIndex(1, Alter),
            ChangeKind.Drop when catalog.Resolve(Text(1)) is null => _isLenient ? null : SearchErrors.NoIndexToDrop,
            ChangeKind.Drop => WithIndex(1, Drop),
            ChangeKind.AddSynonyms when _arguments.Count > 3 => WithIndex(1, AddSynonyms),
            ChangeKind.AddAlias when _arguments.Count > 2 => WithIndex(2, index => SetAlias(index, replaces: false)),
            ChangeKind.UpdateAlias when _arguments.Count > 2 => WithIndex(2, index => SetAlias(index, replaces: true)),
            ChangeKind.DeleteAlias => DropAlias(),
            ChangeKind.AddTerms => ChangeTerms(adds: true),
            ChangeKind.DeleteTerms => ChangeTerms(adds: false),
            _ => SearchErrors.BadMessage,
        };
        long addedBytes = Entries.Sum(static entry => entry.IsDropped ? 0 : entry.Bytes);
        if (addedBytes > 0 && catalog.DefinitionBytes + addedBytes > MaxCatalogBytes && !isRepeated) Error ??= SearchErrors.CatalogFull;
        if (Error is null && Entries is [{ Definition: not null, IsStorable: false }, ..]) Error = SearchErrors.NotStorable;
    }

    public string? Error { get; }

    /// <summary>The new states, without versions.</summary>
    public List<CatalogEntry> Entries { get; } = [];

    /// <summary>The reply to a change of this many entries.</summary>
    public static void Reply(ReplyWriter reply, ChangeKind kind, int entryCount)
    {
        if (kind is ChangeKind.AddTerms or ChangeKind.DeleteTerms) reply.Integer(entryCount);
        else reply.Ok();
    }

    private bool HasTooManyTerms => _arguments.Count > MaxTermsInCall && !_isRepeated;

    private string Text(int index) => LosslessUtf8.GetString(_arguments[index]);

    private string? WithIndex(int position, Func<CatalogEntry, string?> change) =>
        _catalog.Resolve(Text(position)) is not { } index ? SearchErrors.NoIndex(Text(position))
        : _rights.Cover(index.Definition!) ? change(index) : SearchErrors.NoPermission;

    private string? Create()
    {
        if ((_isRepeated ? _catalog.Find(EntryKind.Index, Text(1)) : _catalog.Resolve(Text(1))) is not null)
            return _isLenient ? null : SearchErrors.IndexExists;
        return DefinitionParser.Create([.. _arguments.Skip(1)], out IndexDefinition? definition)
            ?? Add([CatalogEntry.OfIndex(definition!, definition!.Options.HasFlag(IndexOptions.SkipInitialScan))]);
    }

    private string? Restore()
    {
        if (!Ascii.EqualsIgnoreCase(_arguments[1], "SCHEMA"u8) || !NumberText.TryInt64(_arguments[2], out long version))
            return SearchErrors.Syntax;
        List<CatalogEntry> read = [];
        if (RedisIndexReader.ReadIndex(new TaggedReader(_arguments[3]), version, read) is { } fault) return "ERR " + fault;
        read.RemoveAll(entry => _catalog.Find(entry.Kind, entry.Name) is not null);
        return read is [{ Kind: EntryKind.Index }, ..] ? Add(read) : null;
    }

    private string? Add(List<CatalogEntry> indexAndAliases)
    {
        IndexDefinition index = indexAndAliases[0].Definition!;
        if (!_rights.Cover(index)) return SearchErrors.NoPermission;
        if (index.TemporarySeconds > 0 && !_rights.AllowAll(index.Prefixes, KeyAccess.Write)) return SearchErrors.MayNotExpire;
        if (!_isRepeated && _catalog.Entries.Count >= MaxIndexes && _catalog.All(EntryKind.Index).Count() >= MaxIndexes)
            return SearchErrors.TooManyIndexes;
        Entries.AddRange(indexAndAliases);
        return null;
    }

    private string? Alter(CatalogEntry index)
    {
        string? error =
            DefinitionParser.Alter(index.Definition!, [.. _arguments.Skip(2)], _isLenient, out IndexDefinition? next, out bool skipsScan);
        if (error is null) Entries.Add(CatalogEntry.OfIndex(next!, skipsScan));
        return error;
    }

    private string? Drop(CatalogEntry index)
    {
        Entries.AddRange([index.Dropped, .. _catalog.AliasesOf(index.Name).Select(static alias => alias.Dropped)]);
        return null;
    }

    private string? AddSynonyms(CatalogEntry index)
    {
        if (HasTooManyTerms) return SearchErrors.TooManyArguments(MaxTermsInCall);
        bool skipsScan = Ascii.EqualsIgnoreCase(_arguments[3], "SKIPINITIALSCAN"u8);
        List<string> terms = [.. _arguments.Skip(skipsScan ? 4 : 3).Select(static term => LosslessUtf8.GetString(term))];
        Entries.Add(CatalogEntry.OfIndex(index.Definition!.WithSynonyms(Text(2), terms), skipsScan));
        return null;
    }

    private string? SetAlias(CatalogEntry index, bool replaces)
    {
        if (index.Name != Text(2)) return SearchErrors.AliasOfAlias;
        if (_catalog.Resolve(Text(1)) is { } earlier)
        {
            if (earlier.Name == Text(1)) return _isLenient ? null : SearchErrors.AliasIsIndex;
            if (!replaces) return _isLenient ? null : SearchErrors.AliasExists;
            if (!_rights.Cover(earlier.Definition!)) return SearchErrors.NoPermission;
        }

        Entries.Add(CatalogEntry.OfAlias(Text(1), index.Name));
        return null;
    }

    private string? DropAlias()
    {
        if (_catalog.Find(EntryKind.Alias, Text(1)) is not { } alias) return _isLenient ? null : SearchErrors.NoAlias;
        if (_catalog.Resolve(alias.Target) is { } index && !_rights.Cover(index.Definition!)) return SearchErrors.NoPermission;
        Entries.Add(alias.Dropped);
        return null;
    }

    private string? ChangeTerms(bool adds)
    {
        if (HasTooManyTerms) return SearchErrors.TooManyArguments(MaxTermsInCall);
        string name = Text(1);
        foreach (string term in _arguments.Skip(2).Select(static term => LosslessUtf8.GetString(term)).Distinct())
        {
            var entry = new CatalogEntry(EntryKind.Term, name, term);
            if (term.Length > 0 && adds == _catalog.Find(EntryKind.Term, name, term) is null) Entries.Add(adds ? entry : entry.Dropped);
        }

        return null;
    }
}
