// The options of SET, MSETEX and GETEX, and the expiration time that SETEX and PSETEX also have.
//
//   options := { NX | XX | IFEQ value | IFNE value | IFDEQ digest | IFDNE digest | GET | KEEPTTL | PERSIST
//              | EX s | PX ms | EXAT s | PXAT ms }
//
// The options may come in any order, and each command allows some of them.
using System;
using Hexad.Core;
using Hexad.Keyspace;

namespace Hexad.Commands;

/// <summary>The options after the value of SET or the key of GETEX.</summary>
[Flags]
internal enum StringOptions : ushort
{
    None = 0,
    Nx = 1 << 0,
    Xx = 1 << 1,
    Get = 1 << 2,
    KeepTtl = 1 << 3,
    Persist = 1 << 4,
    /// <summary>The time is given in seconds instead of milliseconds.</summary>
    Seconds = 1 << 5,
    Milliseconds = 1 << 6,
    /// <summary>The time is a Unix timestamp instead of a duration.</summary>
    Absolute = 1 << 7,
    AnyTime = Seconds | Milliseconds,
    /// <summary>A condition on the current value: IFEQ, IFNE, IFDEQ, IFDNE.</summary>
    IfEqual = 1 << 8,
    IfNotEqual = 1 << 9,
    IfDigestEqual = 1 << 10,
    IfDigestNotEqual = 1 << 11,
    AnyComparison = IfEqual | IfNotEqual | IfDigestEqual | IfDigestNotEqual,
    AnyCondition = Nx | Xx | AnyComparison,

    OfSet = AnyCondition | Get | KeepTtl | AnyTime,
    OfMSetEx = Nx | Xx | KeepTtl | AnyTime,
    OfGetEx = Persist | AnyTime,
}

/// <summary>The options of a call. The time and the value of a condition remain arguments of the call.</summary>
internal readonly record struct Expiration(StringOptions Options, int TimeIndex, int ComparedIndex)
{
    public bool Has(StringOptions option) => (Options & option) != 0;

    public bool HasTime => (Options & StringOptions.AnyTime) != 0;

    /// <summary>
    /// Reads the options from argument <paramref name="from"/> on. Replies with an error and returns false if they are not allowed.
    /// </summary>
    public static bool TryRead(ref CommandContext call, int from, StringOptions allowed, out Expiration expiration)
    {
        StringOptions options = 0;
        int timeIndex = 0, comparedIndex = 0;
        for (int i = from; i < call.Count; i++)
        {
            StringOptions option = Option(ref call, i);
            bool takesTime = (option & StringOptions.AnyTime) != 0;
            bool compares = (option & StringOptions.AnyComparison) != 0;
            // Redis propagates what it has accepted: NX, XX or the same comparison after a comparison, and a repeated time, of which it
            // makes only the last one absolute.
            bool isReplayed = call.Db.Expired == ExpiredKeys.Ignore;
            if (isReplayed && takesTime) options &= ~(StringOptions.AnyTime | StringOptions.Absolute);
            StringOptions before = isReplayed ? options & ~StringOptions.AnyComparison : options;
            if ((option & allowed) == 0 || Contradicts(before, option) || ((takesTime || compares) && i + 1 == call.Count))
            {
                call.Reply.Error(ErrorReplies.Syntax);
                expiration = default;
                return false;
            }

            options |= option;
            if (takesTime) timeIndex = ++i;
            if (compares) comparedIndex = ++i;
        }

        expiration = new Expiration(options, timeIndex, comparedIndex);
        return true;
    }

    /// <summary>
    /// Reads the expiration time in Unix milliseconds. Replies with an error and returns false if it is none or in the past.
    /// </summary>
    public bool TryTime(ref CommandContext call, out UnixMs when) =>
        TryTime(ref call, TimeIndex, Has(StringOptions.Seconds), Has(StringOptions.Absolute), out when);

    /// <inheritdoc cref="TryTime(ref CommandContext, out UnixMs)"/>
    public static bool TryTime(ref CommandContext call, int index, bool seconds, bool absolute, out UnixMs when)
    {
        when = default;
        if (!call.TryLong(index, out long time)) return false;
        long from = absolute ? 0 : call.Now.Value;
        if (time <= 0 || (seconds && time > long.MaxValue / 1000) || (seconds ? time * 1000 : time) > long.MaxValue - from)
        {
            call.Reply.Error(ErrorReplies.InvalidExpire(call.Row.FullName));
            return false;
        }

        when = new UnixMs((seconds ? time * 1000 : time) + from);
        return true;
    }

    private static StringOptions Option(ref CommandContext call, int index)
    {
        ReadOnlySpan<byte> argument = call[index];
        if (argument.Length is < 2 or > 7) return 0;
        if (call.IsKeyword(index, "EX"u8)) return StringOptions.Seconds;
        if (call.IsKeyword(index, "PX"u8)) return StringOptions.Milliseconds;
        if (call.IsKeyword(index, "EXAT"u8)) return StringOptions.Seconds | StringOptions.Absolute;
        if (call.IsKeyword(index, "PXAT"u8)) return StringOptions.Milliseconds | StringOptions.Absolute;
        if (call.IsKeyword(index, "NX"u8)) return StringOptions.Nx;
        if (call.IsKeyword(index, "XX"u8)) return StringOptions.Xx;
        if (call.IsKeyword(index, "GET"u8)) return StringOptions.Get;
        if (call.IsKeyword(index, "KEEPTTL"u8)) return StringOptions.KeepTtl;
        return call.IsKeyword(index, "PERSIST"u8) ? StringOptions.Persist : StringConditions.Comparison(call, index);
    }

    // As Redis: an option may be repeated; the last time counts.
    private static bool Contradicts(StringOptions before, StringOptions option)
    {
        const StringOptions Time = StringOptions.AnyTime | StringOptions.Absolute;
        if ((option & StringOptions.AnyTime) == 0) return (before & Excluded(option)) != 0;
        if ((before & (StringOptions.KeepTtl | StringOptions.Persist)) != 0) return true;
        return (before & Time) != 0 && (before & Time) != option;
    }

    private static StringOptions Excluded(StringOptions option) => option switch
    {
        StringOptions.Nx => StringOptions.AnyCondition & ~StringOptions.Nx,
        StringOptions.Xx => StringOptions.AnyCondition & ~StringOptions.Xx,
        _ when (option & StringOptions.AnyComparison) != 0 => StringOptions.AnyCondition,
        StringOptions.KeepTtl or StringOptions.Persist => StringOptions.AnyTime,
        _ => 0,
    };
}
