using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Access;
using Hexad.Core;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>The keys that a user may reach with a call: those of the selectors that allow the command and database 0.</summary>
internal sealed class ReadableKeys
{
    // Only a pattern that ends with * matches a prefix both with and without this.
    private const string AnyEnd = "\0\u0001any end of a key \u007f\u0002";

    // Null for a user who may do everything.
    private readonly List<Selector>? _selectors;

    public ReadableKeys(SessionUser? user, SearchCall call)
    {
        if (user is null || user.IsUnrestricted) return;
        _selectors = [];
        // A rule can name the first argument. The row stands for the name of the command.
        ReadOnlySpan<ArgumentRange> ranges = [new ArgumentRange(0, 0), new ArgumentRange(0, call.Arguments[1].Length)];
        foreach (Selector selector in ((User)user).Rights.Selectors)
            if (selector.AllowsDatabase(0) && selector.Allows(call.Row, new Arguments(call.Arguments[1], ranges))) _selectors.Add(selector);
    }

    /// <summary>Whether the user may run the command at all, by the rules of this node.</summary>
    public bool AllowsCommand => _selectors is not [];

    /// <summary>Null if every key may be read.</summary>
    public KeyFilter? Filter =>
        _selectors is null || _selectors.Exists(static selector => selector.AllowsReadingAllKeys) ? null
        : key => Allow(key, KeyAccess.Read);

    /// <summary>As Redis: whether the user may read each prefix of an index, taken as a key.</summary>
    public bool Cover(IndexDefinition index) =>
        index.Prefixes.DefaultIfEmpty("").All(prefix => Allow(LosslessUtf8.GetBytes(prefix), KeyAccess.Read));

    /// <summary>Whether the user has an access to every key with one of these prefixes; without any, to all keys.</summary>
    public bool AllowAll(IEnumerable<string> prefixes, KeyAccess access) => prefixes.DefaultIfEmpty("")
        .All(prefix => Allow(LosslessUtf8.GetBytes(prefix), access) && Allow(LosslessUtf8.GetBytes(prefix + AnyEnd), access));

    public bool MayDelete(ReadOnlySpan<byte> key) => Allow(key, KeyAccess.Write);

    private bool Allow(ReadOnlySpan<byte> key, KeyAccess access)
    {
        if (_selectors is null) return true;
        foreach (Selector selector in _selectors)
            if (selector.AllowsKey(key, access)) return true;
        return false;
    }
}
