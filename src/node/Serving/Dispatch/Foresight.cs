using System;
using Hexad.Keyspace;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>
/// What <see cref="Lookahead"/> does for a pipeline, for the first requests of several connections: it fetches their keys together, so
/// that the cache misses overlap. The key is guessed to be the first argument. A wrong guess costs a fetch, and changes nothing.
/// </summary>
public static class Foresight
{
    /// <summary>Fetches the likely keys of those that use the same database as the first.</summary>
    public static void Fetch(ReadOnlySpan<Arrival> arrivals)
    {
        Span<KeyHash> keys = stackalloc KeyHash[Arrival.AtOnce];
        Session? first = null;
        int count = 0;
        foreach (Arrival arrival in arrivals)
        {
            if (arrival.Link.Owner is not Session { PendingBytes: 0 } session) continue;
            if (first is null && session.Db.KeyCount < Lookahead.FewKeys) return;
            first ??= session;
            if (session.Db.Index == first.Db.Index && LikelyKey(arrival.Bytes.Span) is { IsEmpty: false } key)
                keys[count++] = first.Db.HashOf(key);
        }

        if (count > 1) first!.Db.Fetch(keys[..count]);
    }

    /// <summary>Fetches the keys of the requests that have been parsed from a replication stream.</summary>
    public static void Fetch(Session session, RequestParser requests, ReadOnlySpan<byte> bytes)
    {
        if (session.Db.KeyCount >= Lookahead.FewKeys) session.Serving.Dispatcher.Lookahead.Look(session.Db, requests, bytes);
    }

    /// <summary>The argument after the name, if the bytes begin like a request with short ones; else empty.</summary>
    public static ReadOnlySpan<byte> LikelyKey(ReadOnlySpan<byte> bytes)
    {
        // "*" count CRLF "$" length CRLF name CRLF "$" length CRLF key
        if (!TrySkipHeader(ref bytes, (byte)'*', out int count) || count < 2) return default;
        if (!TrySkipHeader(ref bytes, (byte)'$', out int length) || length + 2 > bytes.Length) return default;
        bytes = bytes[(length + 2)..];
        return TrySkipHeader(ref bytes, (byte)'$', out length) && length <= bytes.Length ? bytes[..length] : default;
    }

    private static bool TrySkipHeader(ref ReadOnlySpan<byte> bytes, byte type, out int number)
    {
        const int MaxDigits = 3;
        number = 0;
        if (bytes.IsEmpty || bytes[0] != type) return false;
        int at = 1;
        for (; at <= MaxDigits && at < bytes.Length && char.IsAsciiDigit((char)bytes[at]); at++) number = (number * 10) + bytes[at] - '0';
        if (at + 2 > bytes.Length || bytes[at] != '\r') return false;
        bytes = bytes[(at + 2)..];
        return true;
    }
}
