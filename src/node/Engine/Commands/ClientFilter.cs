// The filters of CLIENT LIST and CLIENT KILL.
//
//   filter := ID id… | TYPE class | USER name | ADDR ip:port | LADDR ip:port | NAME name | IP ip | DB index | FLAGS letters
//           | CAPA letters | LIB-NAME name | LIB-VER version | MAXAGE seconds | IDLE seconds | SKIPME yes|no
//
// A connection must match all filters. ID to LIB-VER also exist with the prefix NOT-.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Engine;

/// <summary>Filters of connections, read from a call.</summary>
internal sealed class ClientFilter(UserTable users, ClientView view)
{
    private const string FlagLetters = "AbBcdeiIMNOPrRStTuUx";

    private readonly List<Predicate<Session>> _tests = [];

    /// <summary>Whether the caller's own connection is left out.</summary>
    public bool SkipMe { get; private set; }

    /// <summary>The connections from an address and port.</summary>
    public static ClientFilter OfAddress(UserTable users, ClientView view, string address)
    {
        var filter = new ClientFilter(users, view);
        filter._tests.Add(session => session.PeerText == address);
        return filter;
    }

    /// <summary>
    /// Reads the arguments from <paramref name="from"/> on; replies with an error and returns null if they are not valid.
    /// </summary>
    public static ClientFilter? Read(NodeState node, UserTable users, ClientView view, in CommandContext call, int from, bool skipMe)
    {
        var filter = new ClientFilter(users, view) { SkipMe = skipMe };
        for (int at = from; at < call.Count;)
            if (!filter.TryAdd(node, call, ref at)) return null;
        return filter;
    }

    /// <summary>Whether a connection matches.</summary>
    public bool Matches(Session session) => _tests.TrueForAll(test => test(session));

    private bool TryAdd(NodeState node, in CommandContext call, ref int at)
    {
        if (at + 1 >= call.Count) return Refuse(call, ErrorReplies.Syntax);
        ReadOnlySpan<byte> argument = call[at];
        bool negated = argument.Length > 4 && Ascii.EqualsIgnoreCase(argument[..4], "NOT-"u8);
        if (negated) argument = argument[4..];
        int before = _tests.Count;
        bool added = Ascii.EqualsIgnoreCase(argument, "ID"u8)
            ? TryIds(call, ref at, negated)
            : TryOne(node, call, argument, at + 1, negated);
        if (!added) return false;
        at += 2;
        for (int i = before; negated && i < _tests.Count; i++)
        {
            Predicate<Session> test = _tests[i];
            _tests[i] = session => !test(session);
        }

        return true;
    }

    private bool TryOne(NodeState node, in CommandContext call, ReadOnlySpan<byte> argument, int at, bool negated)
    {
        string value = Encoding.UTF8.GetString(call[at]);
        byte[] bytes = call[at].ToArray();
        if (Ascii.EqualsIgnoreCase(argument, "ADDR"u8)) _tests.Add(session => session.PeerText == value);
        else if (Ascii.EqualsIgnoreCase(argument, "LADDR"u8)) _tests.Add(session => session.LocalText == value);
        else if (Ascii.EqualsIgnoreCase(argument, "IP"u8))
            _tests.Add(session => session.PeerText.AsSpan(0, Math.Max(0, session.PeerText.LastIndexOf(':'))).SequenceEqual(value));
        else if (Ascii.EqualsIgnoreCase(argument, "NAME"u8)) _tests.Add(session => session.Name.AsSpan().SequenceEqual(bytes));
        else if (Ascii.EqualsIgnoreCase(argument, "LIB-NAME"u8)) _tests.Add(session => session.LibraryName.AsSpan().SequenceEqual(bytes));
        else if (Ascii.EqualsIgnoreCase(argument, "LIB-VER"u8)) _tests.Add(session => session.LibraryVersion.AsSpan().SequenceEqual(bytes));
        else if (Ascii.EqualsIgnoreCase(argument, "TYPE"u8)) return TryType(call, at);
        else if (Ascii.EqualsIgnoreCase(argument, "USER"u8)) return TryUser(call, at);
        else if (Ascii.EqualsIgnoreCase(argument, "DB"u8)) return TryDatabase(call, at, negated ? "NOT-DB" : "DB");
        else if (Ascii.EqualsIgnoreCase(argument, "FLAGS"u8)) return TryFlags(call, value, negated ? "NOT-FLAGS" : "provided");
        else if (Ascii.EqualsIgnoreCase(argument, "CAPA"u8)) return TryCapabilities(call, value, negated ? "NOT-CAPA" : "provided");
        else if (negated) return Refuse(call, ErrorReplies.Syntax);
        else if (Ascii.EqualsIgnoreCase(argument, "MAXAGE"u8))
            return TrySeconds(call, at, "maxage", session => node.Now.Monotonic - session.CreatedAt);
        else if (Ascii.EqualsIgnoreCase(argument, "IDLE"u8))
            return TrySeconds(call, at, "idle", session => node.Now.Monotonic - session.LastActive);
        else if (Ascii.EqualsIgnoreCase(argument, "SKIPME"u8) && (call.IsKeyword(at, "YES"u8) || call.IsKeyword(at, "NO"u8)))
            SkipMe = call.IsKeyword(at, "YES"u8);
        else return Refuse(call, ErrorReplies.Syntax);
        return true;
    }

    /// <summary>One or more numbers.</summary>
    private bool TryIds(in CommandContext call, ref int at, bool negated)
    {
        // Only Valkey has NOT-ID, and another error than Redis has for ID.
        if (negated && !NumberText.TryInt64(call[at + 1], out _)) return Refuse(call, ErrorReplies.Syntax);
        var ids = new HashSet<long>();
        for (; at + 1 < call.Count && (ids.Count == 0 || NumberText.TryInt64(call[at + 1], out _)); at++)
        {
            if (!NumberText.TryInt64(call[at + 1], out long id) || id < 1) return Refuse(call, "ERR client-id should be greater than 0"u8);
            ids.Add(id);
        }

        at--;
        _tests.Add(session => view.HasId(session, ids.Contains));
        return true;
    }

    private bool TryType(in CommandContext call, int at)
    {
        if (!SessionKinds.TryParse(call[at], out SessionKind wanted))
            return Refuse(call, [.. "ERR Unknown client type '"u8, .. call[at], (byte)'\'']);
        _tests.Add(session => SessionKinds.Of(session) == wanted);
        return true;
    }

    private bool TryUser(in CommandContext call, int at)
    {
        User? user = users.Find(Encoding.Latin1.GetString(call[at]));
        if (user is null) return Refuse(call, [.. "ERR No such user '"u8, .. call[at], (byte)'\'']);
        _tests.Add(session => ReferenceEquals(session.User, user));
        return true;
    }

    private bool TryDatabase(in CommandContext call, int at, string name)
    {
        if (!call.TryLong(at, out long index, Encoding.ASCII.GetBytes($"ERR {name} is not an integer or out of range"))) return false;
        int count = call.Services.Databases.VisibleCount;
        if (index < 0 || index >= count)
            return Refuse(call, Encoding.ASCII.GetBytes($"ERR {name} number should be between 0 and {count - 1}"));
        _tests.Add(session => session.Db.Index == index);
        return true;
    }

    private bool TryFlags(in CommandContext call, string letters, string name)
    {
        if (Array.Exists(letters.ToCharArray(), letter => !FlagLetters.Contains(letter, StringComparison.Ordinal)))
            return Refuse(call, Encoding.UTF8.GetBytes($"ERR Unknown flags found in the {name} filter: {letters}"));
        _tests.Add(session =>
            Array.TrueForAll(letters.ToCharArray(), letter => SessionText.Flags(session).Contains(letter, StringComparison.Ordinal)));
        return true;
    }

    // The only capability is r, "redirect".
    private bool TryCapabilities(in CommandContext call, string letters, string name)
    {
        if (letters.AsSpan().ContainsAnyExcept('r'))
            return Refuse(call, Encoding.UTF8.GetBytes($"ERR Unknown capa found in the {name} filter: {letters}"));
        _tests.Add(session => letters.Length == 0 || (session.Flags & SessionFlags.Redirects) != 0);
        return true;
    }

    private bool TrySeconds(in CommandContext call, int at, string name, Func<Session, long> elapsedMs)
    {
        if (!call.TryLong(at, out long seconds, Encoding.ASCII.GetBytes($"ERR {name} is not an integer or out of range"))) return false;
        if (seconds < 1) return Refuse(call, Encoding.ASCII.GetBytes($"ERR {name} should be greater than 0"));
        _tests.Add(session => elapsedMs(session) / 1000 >= seconds);
        return true;
    }

    private static bool Refuse(in CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }
}
