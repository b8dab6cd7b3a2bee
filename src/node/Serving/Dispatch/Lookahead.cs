using System;
using System.Runtime.CompilerServices;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>
/// Looks at a whole batch of requests before the first of them runs: finds their commands, and prefetches their keys and
/// values, so that the cache misses overlap. The results are used when the requests run.
///
/// Each batch has a number. If a call ends the wait of another client, that client's batch replaces this one; the remaining requests are
/// then looked up one by one.
/// </summary>
internal sealed class Lookahead(CommandNames names)
{
    internal const int FewKeys = 2048;
    private readonly CommandRow?[] _rows = new CommandRow?[RequestParser.Ahead];
    private readonly KeyHash[] _keys = new KeyHash[RequestParser.Ahead];
    private readonly KeyHash[] _secondKeys = new KeyHash[RequestParser.Ahead];
    private long _batch;
    private int _count;

    /// <summary>
    /// Looks at all requests that the parser has found; returns the number of the batch. Keys are not prefetched if the database is small:
    /// they are in the cache already.
    /// </summary>
    public long Look(Database db, RequestParser batch, ReadOnlySpan<byte> bytes)
    {
        bool fetches = db.KeyCount >= FewKeys;
        ReadOnlySpan<byte> before = default;
        CommandRow? row = null;
        int keyAt = 0, values = 0, seconds = 0;
        for (int i = 0; i < batch.Count; i++)
        {
            Arguments call = batch.Request(i, bytes);
            ReadOnlySpan<byte> name = call[0];
            if (!ShortBytes.Equal(name, before))
            {
                row = names.Top(name);
                keyAt = fetches && row is not null ? LikelyKey(row) : 0;
            }

            before = name;
            if (!ReferenceEquals(_rows[i], row)) _rows[i] = row;
            _keys[i] = keyAt > 0 && keyAt < call.Count ? db.HashOf(call[keyAt]) : default;
            if (keyAt == 0 || IsForStrings(row!)) continue;
            values++;
            if (HasSecondKey(row!, call.Count)) _secondKeys[seconds++] = db.HashOf(call[keyAt + 1]);
        }

        if (fetches) db.Fetch(_keys.AsSpan(0, batch.Count));
        if (seconds > 1) FetchValues(db, _secondKeys.AsSpan(0, seconds));
        for (int i = 0; values > 0 && i < batch.Count; i++)
        {
            if (_keys[i].IsNone || IsForStrings(_rows[i]!)) continue;
            if (batch.Count > 1) db.PrefetchValue(_keys[i]);
            if (!HasFirstKey(_rows[i]!)) _keys[i] = default;
        }

        _count = batch.Count;
        return ++_batch;
    }

    /// <summary>Whether this is the current batch; 0 is none.</summary>
    public bool Has(long batch) => batch != 0 && batch == _batch;

    /// <summary>Whether the next request of the batch has the same command.</summary>
    public bool IsFollowedBy(CommandRow row, int index) => index + 1 < _count && ReferenceEquals(_rows[index + 1], row);

    /// <summary>
    /// The command or container of a request of the batch, or null, and the hash of its first key if it has been computed.
    /// </summary>
    public CommandRow? At(int index, out KeyHash key)
    {
        key = _keys[index];
        return _rows[index];
    }

    private static void FetchValues(Database db, ReadOnlySpan<KeyHash> keys)
    {
        db.Fetch(keys);
        foreach (KeyHash key in keys) db.PrefetchValue(key);
    }

    // As the target of LMOVE, or the second set of SINTER.
    private static bool HasSecondKey(CommandRow row, int count) =>
        HasFirstKey(row) && row.KeyStep == 1 && row.FirstKey < (row.LastKey < 0 ? count + row.LastKey : Math.Min(row.LastKey, count - 1));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool HasFirstKey(CommandRow row) => row is { FirstKey: > 0, Subcommands: null };

    // For these, the start of an entry is enough, and the key is the first one of the command.
    private static bool IsForStrings(CommandRow row) => row.Group is Group.String or Group.Generic && HasFirstKey(row);

    // Where the first key is in most calls, also if their arguments say how many keys there are; 0 if that is not known.
    private static int LikelyKey(CommandRow row) =>
        HasFirstKey(row) ? row.FirstKey
        : row.Keys is [{ Begin: KeyBegin.Index, Find: KeyFind.KeyNum } spec, ..] ? spec.Index + spec.FirstKey
        : row.Subcommands is not null && row.Group is Group.Stream or Group.Generic ? 2 : 0;
}
