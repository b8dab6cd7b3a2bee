// On primary-port, the keys that a script declares only say where it begins. Until its first effect, it can start again elsewhere:
//
//   in the slot of its declared keys ─┬─▶ in the slot of a group or hash tag ─▶ on copies, with more keys in each run
//   on copies of its declared keys ───┴──────────────────────────────────────────▲
//
// The node that runs it reports a ScriptRedirect, and the client's node begins the next run.
using System;
using System.Globalization;
using System.Linq;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>What the client's node has decided about one run of a script.</summary>
/// <param name="MayRedirect">Whether that node follows a <see cref="ScriptRedirect"/>.</param>
/// <param name="AvoidsLocks">Whether the script is to run on copies instead of waiting for a stuck lock in its slot.</param>
/// <param name="Slot">Its slot, if that replaces the slot of its declared keys.</param>
/// <param name="IsPredicted">Whether that node remembers a failure of the script, of which the owner may not have heard.</param>
public readonly record struct ScriptPlacement(bool MayRedirect, bool AvoidsLocks, int? Slot, bool IsPredicted = false)
{
    /// <summary>That of a session's present call. Of transactions, only a forwarded one can be redirected.</summary>
    public static ScriptPlacement Of(Session session, CommandRow row) =>
        (row.Flags & Flags.RunsScript) == 0 ? default
        : session.Port is not null && ScriptRestart.IsPossibleFor(session) ? new(MayRedirect: true, AvoidsLocks: true, Slot: null)
        : session.Link?.Carrier?.Placement ?? default;
}

/// <summary>Where a script starts again. The numbers travel between nodes.</summary>
public enum RedirectKind
{
    ToSlot = 0,
    ToCopies = 1,

    /// <summary>On copies, which lock only its own keys. If they cannot serve it, it waits in its slot.</summary>
    AroundLock = 2,
}

/// <summary>A run of a script has ended without an effect, at a call with these keys.</summary>
public sealed record ScriptRedirect(RedirectKind Kind, int Slot, byte[][] Keys)
{
    /// <summary>The number of runs in which a script has to find all its keys.</summary>
    public const int MaxRuns = 16;

    /// <summary>The code with which an owner refuses a transaction that is to try copies. No client gets it.</summary>
    public const string NeedsCopies = "NEEDSCOPIES A script of the transaction may need another slot";

    /// <summary>The limit of <see cref="RandomNumbers"/>.</summary>
    public const int MaxRandomNumbers = 32;

    private const int MaxSentKeyBytes = 8 << 10;

    /// <summary>The results of math.random that the next run has to repeat.</summary>
    public double[] RandomNumbers { get; init; } = [];

    /// <summary>Reads what <see cref="Encode"/> has written; null if it is malformed.</summary>
    public static ScriptRedirect? Decode(string text)
    {
        if (text.Split(',') is not [[>= '0' and <= '2' and var kind], var place, .. var names]) return null;
        if (place.Split(':') is not [var number, .. { Length: <= MaxRandomNumbers } drawn]) return null;
        double[] numbers = new double[drawn.Length];
        for (int i = 0; i < drawn.Length; i++)
            if (!double.TryParse(drawn[i], CultureInfo.InvariantCulture, out numbers[i]) || numbers[i] is not (>= 0 and < 1)) return null;
        if (!int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int slot) || slot >= SlotIndex.Count) return null;
        var redirect = new ScriptRedirect((RedirectKind)(kind - '0'), slot, [.. names.Select(KeyGroup.Unescape).OfType<byte[]>()]);
        return redirect is { Kind: RedirectKind.ToCopies, Keys: [] } ? null : redirect with { RandomNumbers = numbers };
    }

    /// <summary><c>kind,slot[:number…],key,…</c>, within one frame. The next run finds the keys that are cut or left out.</summary>
    public string Encode()
    {
        long bytes = 0;
        string place = $"{Slot}" + string.Concat(RandomNumbers.Select(static each => ":" + each.ToString(CultureInfo.InvariantCulture)));
        return $"{(int)Kind},{place}" + string.Concat(Keys.TakeWhile((key, i) => (bytes += key.Length + 1) <= MaxSentKeyBytes || i == 0)
            .Select(static key => "," + KeyGroup.Escape(key.AsSpan(0, Math.Min(key.Length, MaxSentKeyBytes)))));
    }
}

/// <summary>The restart of a script that runs elsewhere next.</summary>
public sealed class RedirectedRestart(Session caller, MonotonicMs now, ScriptRedirect redirect) : ScriptRestart(caller, now)
{
    public ScriptRedirect Redirect => redirect;
}
