using Hexad.Keyspace;

namespace Hexad.Commands;

/// <summary>The options of HGETEX and HSETEX. They may come before and after the fields.</summary>
internal struct ExchangeOptions
{
    /// <summary>FNX, FXX, NX and XX of HSETEX.</summary>
    public bool OnlyIfNone, OnlyIfAll, OnlyIfNoKey, OnlyIfKey;

    /// <summary>KEEPTTL of HSETEX, PERSIST of HGETEX.</summary>
    public bool KeepsExpiry, Persists;

    /// <summary>The expiration time in Unix milliseconds; 0 if none is given.</summary>
    public long WhenMs;

    public FieldRange Fields;

    public readonly bool HasTime => WhenMs != 0;

    /// <summary>Reads the arguments after the key. Replies with an error and returns false if they are wrong.</summary>
    public static bool TryRead(ref CommandContext call, bool sets, out ExchangeOptions options)
    {
        options = default;
        for (int i = 2; i < call.Count; i++)
            if (!options.TryOption(ref call, sets, ref i)) return false;
        return options.Fields.IsGiven || FieldArguments.Refuse(call, ErrorReplies.FieldsNotGiven);
    }

    private bool TryOption(ref CommandContext call, bool sets, ref int at)
    {
        if (call.IsKeyword(at, "FIELDS"u8))
        {
            if (!FieldArguments.TryRange(ref call, at, step: sets ? 2 : 1, ErrorReplies.InvalidFieldCount, ref Fields)) return false;
            at = Fields.End - 1;
            return true;
        }

        bool isTime = FieldArguments.IsTime(ref call, at, out bool seconds, out bool absolute);
        if (!isTime && !call.IsKeyword(at, sets ? "KEEPTTL"u8 : "PERSIST"u8))
            return sets ? TryCondition(call, at) : FieldArguments.Refuse(call, ErrorReplies.UnknownArgument(call[at]));
        // Valkey lets its clients repeat this option, and propagates all repetitions. The last one counts.
        if ((HasTime || KeepsExpiry || Persists) && call.Db.Expired != ExpiredKeys.Ignore)
            return FieldArguments.Refuse(call, sets ? ErrorReplies.OneExpiryOnly : ErrorReplies.OneExpiryOrPersist);
        (KeepsExpiry, Persists, WhenMs) = (sets && !isTime, !sets && !isTime, 0);
        if (!isTime) return true;
        return ++at < call.Count
            ? FieldArguments.TryTime(ref call, at, seconds, absolute, out WhenMs)
            : FieldArguments.Refuse(call, ErrorReplies.MissingExpireTime);
    }

    private bool TryCondition(in CommandContext call, int at)
    {
        bool none = call.IsKeyword(at, "FNX"u8), all = call.IsKeyword(at, "FXX"u8);
        bool noKey = call.IsKeyword(at, "NX"u8), key = call.IsKeyword(at, "XX"u8);
        if ((none || all) && (OnlyIfNone || OnlyIfAll)) return FieldArguments.Refuse(call, ErrorReplies.OneConditionOnly);
        if ((noKey && OnlyIfKey) || (key && OnlyIfNoKey)) return FieldArguments.Refuse(call, ErrorReplies.Syntax);
        if (!none && !all && !noKey && !key) return FieldArguments.Refuse(call, ErrorReplies.UnknownArgument(call[at]));
        OnlyIfNone |= none;
        OnlyIfAll |= all;
        OnlyIfNoKey |= noKey;
        OnlyIfKey |= key;
        return true;
    }
}
