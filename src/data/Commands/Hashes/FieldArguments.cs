// Arguments that the commands on expiring fields have in common: FIELDS n field …, and a time.
using System;
using Hexad.Core;

namespace Hexad.Commands;

/// <summary>Reads the arguments after the key of HEXPIRE and related commands.</summary>
internal static class FieldArguments
{
    /// <summary>The latest expiration time of a field: the limit of Redis.</summary>
    public const long LatestMs = (1L << 46) - 1;

    /// <summary>
    /// Checks that the arguments from <paramref name="at"/> on are "FIELDS count field…", followed by <paramref name="following"/> more.
    /// Replies with an error and returns false if not. The first field is two arguments further.
    /// </summary>
    public static bool TryFields(ref CommandContext call, int at, ReadOnlySpan<byte> wrongCount, int following = 0)
    {
        if (at + 1 >= call.Count || !call.IsKeyword(at, "FIELDS"u8)) call.Reply.Error(ErrorReplies.FieldsMissing);
        else if (!NumberText.TryInt64(call[at + 1], out long count) || count < 1) call.Reply.Error(wrongCount);
        else if (count != call.Count - following - at - 2) call.Reply.Error(ErrorReplies.FieldsMismatch);
        else return true;
        return false;
    }

    /// <summary>
    /// Where the option of a call is: at <paramref name="at"/>, or after the fields if these begin there. Redis accepts both since 8.4.
    /// </summary>
    public static int OptionAt(in CommandContext call, int at) =>
        call.IsKeyword(at, "FIELDS"u8) && NumberText.TryInt64(call[at + 1], out long count) && count > 0 && count < call.Count - at - 2
            ? at + 2 + (int)count : at;

    /// <summary>Reads an expiration time into Unix milliseconds. Replies with an error and returns false if it is none.</summary>
    public static bool TryTime(ref CommandContext call, int at, bool seconds, bool absolute, out long whenMs)
    {
        if (!call.TryLong(at, out whenMs)) return false;
        long fromMs = absolute ? 0 : call.Now.Value;
        if (whenMs < 0)
        {
            call.Reply.Error(ErrorReplies.ExpireNegative);
            return false;
        }

        if ((seconds && whenMs > LatestMs / 1000) || (seconds ? whenMs * 1000 : whenMs) > LatestMs - fromMs)
        {
            call.Reply.Error(ErrorReplies.InvalidExpire(call.Row.FullName));
            return false;
        }

        whenMs = (seconds ? whenMs * 1000 : whenMs) + fromMs;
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
