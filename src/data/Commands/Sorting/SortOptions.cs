using System;
using System.Text;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The options of SORT. Patterns are given by their index in the call, 0 for none.</summary>
public struct SortOptions
{
    private bool _ignoresSlots;

    private const int FirstOption = 2;

    public bool Descending;
    public bool Alpha;
    public int By;
    public int Store;
    public int Gets;
    public long Offset;
    public long Limit;

    /// <summary>Whether to sort at all: not with a BY pattern without "*".</summary>
    public bool Sorts;

    /// <summary>Reads the options. Replies with an error and returns false if they are wrong.</summary>
    public static bool TryRead(ref CommandContext call, bool mayStore, out SortOptions options)
    {
        options = new SortOptions { Limit = -1, Sorts = true };
        for (int i = FirstOption; i < call.Count; i++)
        {
            int after = call.Count - i - 1;
            if (call.IsKeyword(i, "ASC"u8)) options.Descending = false;
            else if (call.IsKeyword(i, "DESC"u8)) options.Descending = true;
            else if (call.IsKeyword(i, "ALPHA"u8)) options.Alpha = true;
            else if (after >= 2 && call.IsKeyword(i, "LIMIT"u8))
            {
                if (!call.TryLong(i + 1, out options.Offset) || !call.TryLong(i + 2, out options.Limit)) return false;
                i += 2;
            }
            else if (after >= 1 && mayStore && call.IsKeyword(i, "STORE"u8)) options.Store = ++i;
            else if (after >= 1 && call.IsKeyword(i, "BY"u8))
            {
                options.By = ++i;
                if (!options.TryBy(ref call)) return false;
            }
            else if (after >= 1 && call.IsKeyword(i, "GET"u8))
            {
                i++;
                if (options.IsDenied(ref call, i, ErrorReplies.SortGetInCluster, ErrorReplies.SortGetNotPermitted)) return false;
                options.Gets++;
            }
            else
            {
                call.Reply.Error(ErrorReplies.Syntax);
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// The index of the next GET pattern after argument <paramref name="at"/>, which is <see cref="FirstOption"/> - 1 or the previous one.
    /// </summary>
    public static int NextGet(in CommandContext call, int at)
    {
        for (at = Math.Max(at + 1, FirstOption); at < call.Count; at++)
        {
            if (call.IsKeyword(at, "LIMIT"u8)) at += 2;
            else if (call.IsKeyword(at, "STORE"u8) || call.IsKeyword(at, "BY"u8)) at++;
            else if (call.IsKeyword(at, "GET"u8)) return at + 1;
        }

        return 0;
    }

    /// <summary>The index of the key that a call of SORT stores to, even if the call is wrong; 0 if there is none.</summary>
    public static int StoredKeyOf(Arguments call)
    {
        int found = 0;
        for (int i = FirstOption; i < call.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(call[i], "LIMIT"u8)) i += 2;
            else if (Ascii.EqualsIgnoreCase(call[i], "BY"u8) || Ascii.EqualsIgnoreCase(call[i], "GET"u8)) i++;
            else if (i + 1 < call.Count && Ascii.EqualsIgnoreCase(call[i], "STORE"u8)) found = ++i;
        }

        return found;
    }

    private bool TryBy(ref CommandContext call)
    {
        // As Redis: one constant pattern among several disables sorting.
        if (!KeyPattern.IsVarying(call[By])) Sorts = false;
        else if (IsDenied(ref call, By, ErrorReplies.SortByInCluster, ErrorReplies.SortByNotPermitted)) return false;
        return true;
    }

    // In a cluster, the keys of a pattern must be in the slot of the sorted key (Redis 7.4, Valkey 8). They are not known before the
    // command runs, so the user must have permission to read all keys.
    private bool IsDenied(ref CommandContext call, int pattern, ReadOnlySpan<byte> otherSlot, ReadOnlySpan<byte> notPermitted)
    {
        bool isInSlot = _ignoresSlots || call[pattern].SequenceEqual("#"u8)
            || (call.Services.ShowsOneServer && !call[pattern].Contains((byte)'*'))
            || (call.Db.KeySlots.TryOfPattern(call[pattern], out SlotIndex slot) && slot == call.Db.KeySlots.Of(call[1]))
            || (_ignoresSlots = call.Services.MayIgnoreSlots(call));
        if (isInSlot && call.Services.MayReadAllKeys(call)) return false;
        call.Reply.Error(isInSlot ? notPermitted : otherSlot);
        return true;
    }
}
