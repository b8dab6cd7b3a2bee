// Arguments that the commands on expiring fields have in common: FIELDS n field …, and a time.
using System;
using Hexad.Core;

namespace Hexad.Commands;

/// <summary>
/// The fields of a call: every <paramref name="Step"/>th argument from <paramref name="First"/> to before <paramref name="End"/>.
/// </summary>
internal readonly record struct FieldRange(int First, int End, int Step = 1)
{
    public bool IsGiven => First > 0;

    public int Count => (End - First) / Step;
}

/// <summary>Reads the arguments after the key of HEXPIRE and related commands.</summary>
internal static class FieldArguments
{
    /// <summary>
    /// Checks that the arguments from <paramref name="at"/> on are "FIELDS count field…". Replies with an error and returns false if not.
    /// The first field is two arguments further.
    /// </summary>
    public static bool TryFields(ref CommandContext call, int at)
    {
        if (at + 1 >= call.Count || !call.IsKeyword(at, "FIELDS"u8)) call.Reply.Error(ErrorReplies.FieldsMissing);
        else if (!NumberText.TryInt64(call[at + 1], out long count) || count < 1) call.Reply.Error(ErrorReplies.FieldCountNotPositive);
        else if (count != call.Count - at - 2) call.Reply.Error(ErrorReplies.FieldsMismatch);
        else return true;
        return false;
    }

    /// <summary>
    /// Reads "FIELDS count …" at <paramref name="at"/> in a call whose options may come before and after it. Each field has
    /// <paramref name="step"/> arguments. Replies with an error and returns false if they are wrong, or if <paramref name="fields"/> has
    /// been read before.
    /// </summary>
    public static bool TryRange(ref CommandContext call, int at, int step, ReadOnlySpan<byte> wrongCount, ref FieldRange fields)
    {
        if (fields.IsGiven) return Refuse(call, ErrorReplies.FieldsRepeated);
        if (at + 1 == call.Count)
        {
            call.Reply.Error(ErrorReplies.WrongArity(call.Row.FullName));
            return false;
        }

        if (!NumberText.TryInt64(call[at + 1], out long count) || count is < 1 or > int.MaxValue) return Refuse(call, wrongCount);
        if (count * step > call.Count - at - 2) return Refuse(call, ErrorReplies.FieldsTooFew);
        fields = new FieldRange(at + 2, at + 2 + (int)count * step, step);
        return true;
    }

    /// <summary>Replies with an error and returns false.</summary>
    public static bool Refuse(in CommandContext call, scoped ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }

    /// <summary>
    /// Reads an expiration time into Unix milliseconds, at least 1. Replies with an error and returns false if it is none. The range is
    /// that of Valkey, which is larger than that of Redis.
    /// </summary>
    public static bool TryTime(ref CommandContext call, int at, bool seconds, bool absolute, out long whenMs)
    {
        if (!call.TryLong(at, out whenMs)) return false;
        long fromMs = absolute ? 0 : call.Now.Value;
        if (whenMs < 0)
        {
            call.Reply.Error(ErrorReplies.ExpireNegative);
            return false;
        }

        if ((seconds && whenMs > long.MaxValue / 1000) || (seconds ? whenMs * 1000 : whenMs) > long.MaxValue - fromMs)
        {
            call.Reply.Error(ErrorReplies.InvalidExpire(call.Row.FullName));
            return false;
        }

        whenMs = Math.Max(1, (seconds ? whenMs * 1000 : whenMs) + fromMs);
        return true;
    }

    /// <summary>Whether the argument is EX, PX, EXAT or PXAT, and which.</summary>
    public static bool IsTime(ref CommandContext call, int at, out bool seconds, out bool absolute)
    {
        absolute = call.IsKeyword(at, "EXAT"u8) || call.IsKeyword(at, "PXAT"u8);
        seconds = call.IsKeyword(at, "EX"u8) || call.IsKeyword(at, "EXAT"u8);
        return seconds || absolute || call.IsKeyword(at, "PX"u8);
    }
}
