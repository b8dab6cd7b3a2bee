using System;
using Hexad.Core;
using Hexad.Keyspace;

namespace Hexad.Commands;

/// <summary>What SCAN and CLUSTERSCAN have in common: COUNT, MATCH, TYPE, and the reply.</summary>
public ref struct ScanOptions()
{
    private const int StepsPerKey = 10;
    private ReadOnlySpan<byte> _pattern = "*"u8;
    private ReadOnlySpan<byte> _type;
    private long _count = 10;

    /// <summary>About how many keys are wanted.</summary>
    public readonly long Count => _count;

    /// <summary>The pattern of MATCH.</summary>
    public readonly ReadOnlySpan<byte> Pattern => _pattern;

    /// <summary>How many steps a call may take, since many find no key.</summary>
    public readonly long MostSteps => _count > long.MaxValue / StepsPerKey ? long.MaxValue : _count * StepsPerKey;

    /// <summary>Reads a cursor.</summary>
    public static bool TryCursor(ReadOnlySpan<byte> text, out ulong cursor) => ScanArguments.TryCursor(text, out cursor);

    /// <summary>Reads the option at this argument; replies with an error if there is none.</summary>
    public bool TryRead(ref CommandContext call, int i)
    {
        if (i + 1 < call.Count)
        {
            if (call.IsKeyword(i, "COUNT"u8))
            {
                if (!call.TryLong(i + 1, out _count)) return false;
                if (_count >= 1) return true;
            }
            else if (call.IsKeyword(i, "MATCH"u8))
            {
                _pattern = call[i + 1];
                return true;
            }
            else if (call.IsKeyword(i, "TYPE"u8))
            {
                _type = call[i + 1];
                return true;
            }
        }

        call.Reply.Error(ErrorReplies.Syntax);
        return false;
    }

    /// <summary>
    /// Replies with a cursor and those of the keys that match. Looking up a key removes it if it has expired, so nothing read from an entry
    /// may be used after the next look-up.
    /// </summary>
    public readonly void Reply(ref CommandContext call, scoped ReadOnlySpan<byte> cursor, KeyBuffer keys)
    {
        bool all = Glob.IsAll(_pattern), looksUp = !_type.IsEmpty || call.Db.VolatileCount > 0;
        call.Reply.Array(2);
        call.Reply.Bulk(cursor);
        call.Reply.BeginCounted();
        int count = 0;
        for (int i = 0; i < keys.Count; i++)
        {
            ReadOnlySpan<byte> key = keys[i];
            if (!all && !Glob.Matches(_pattern, key)) continue;
            if (looksUp && !IsWanted(call.Db.Peek(key))) continue;
            call.Reply.Bulk(key);
            count++;
        }

        call.Reply.EndCountedArray(count);
    }

    private readonly bool IsWanted(EntryRef entry) =>
        entry.Found && (_type.IsEmpty || System.Text.Ascii.EqualsIgnoreCase(_type, DataType.Of(entry.Type).Name));
}
