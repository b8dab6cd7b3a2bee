// Checks calls against the rights of users.
//
// Most sessions belong to a user that may do everything: SessionFlags.Restricted is not set, and nobody asks here. Otherwise each call is
// checked when it arrives, again when EXEC runs it, when a client that waited for a key is served, and for each command of a script.
using System;
using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Access;

/// <summary>The permission checks of a node.</summary>
public sealed class Permissions(NodeState node, ServingModule serving) : IAccessControl
{
    // For commands whose only key is always in the same place: what they do to it. Null for all others.
    private readonly KeyAccess?[] _simpleAccess = FindSimpleAccess(node.Commands);

    // The keys of the call that is checked: read at most once, whatever the number of selectors.
    private readonly CommandKeys _keys = new();

    /// <summary>The denials.</summary>
    public AccessLog Log { get; } = new(node);

    /// <inheritdoc/>
    public bool Allows(Session session, CommandRow row, in Arguments call) =>
        Check(session.User, row, call, Transactions.DatabaseOf(session), out _) == Denial.None;

    /// <summary>
    /// Whether a call is allowed, for the most common cases: a command with one key, and a user without rules about databases. False if it
    /// takes the whole check to find out.
    /// </summary>
    public bool AllowsAtOnce(SessionUser user, CommandRow row, in Arguments call)
    {
        Selector root = ((User)user).Rights.Selectors[0];
        return _simpleAccess[row.Id] is { } needed && root.AllowsAllDatabases && root.Allows(row, call)
            && root.AllowsKey(call[row.FirstKey], needed);
    }

    /// <summary>
    /// Checks a call that would run in the database with the index <paramref name="selected"/>. If it is denied,
    /// <paramref name="position"/> is the index of the argument that is the reason: a key, a channel, a database, or the command's name.
    /// </summary>
    public Denial Check(SessionUser? user, CommandRow row, in Arguments call, int selected, out int position)
    {
        position = 0;
        if (user is null || user.IsUnrestricted) return Denial.None;
        Denial reason = Denial.Database;
        bool hasKeys = false;
        foreach (Selector selector in ((User)user).Rights.Selectors)
        {
            Denial denial = Denial.Command;
            int at = 0;
            if (selector.Allows(row, call) && (denial = CheckDatabases(selector, row, call, selected, out at)) == Denial.None)
            {
                if (!hasKeys && !selector.AllowsAllKeys && row.Keys.Length > 0)
                {
                    _keys.Read(row, call);
                    hasKeys = true;
                }

                denial = CheckNames(selector, row, call, out at);
            }

            if (denial == Denial.None) return Denial.None;
            // As Redis: of several reasons, the one that is closest to a permission.
            if (denial < reason || (denial == reason && at <= position)) continue;
            (reason, position) = (denial, at);
        }

        return reason;
    }

    /// <summary>Checks a call of a session. If it is denied, it is logged, and the reason is returned.</summary>
    public Denial Check(Session session, CommandRow row, in Arguments call, CallOrigin origin, out int position)
    {
        Denial denial = Check(session.User, row, call, Transactions.DatabaseOf(session), out position);
        if (denial == Denial.None || (MayStandForEvalSha(session, row) && AllowsAsEvalSha(session, row, call))) return Denial.None;
        ReadOnlySpan<byte> subject = position == 0 ? Encoding.ASCII.GetBytes(row.FullName) : call[position];
        string client = SessionText.Of(serving.Dispatcher.ClientOf(session));
        Log.Add(client, denial, origin, subject, Encoding.Latin1.GetBytes(session.User!.Name));
        return denial;
    }

    /// <summary>
    /// Whether a call may read any key, as SORT does with its BY and GET patterns: one selector must allow the call and all keys.
    /// </summary>
    public bool MayReadAllKeys(SessionUser? user, CommandRow row, in Arguments call)
    {
        if (user is null || user.IsUnrestricted) return true;
        _keys.Read(row, call);
        foreach (Selector selector in ((User)user).Rights.Selectors)
        {
            if (selector.AllowsReadingAllKeys && selector.Allows(row, call) && CheckNames(selector, row, call, out _) == Denial.None)
                return true;
        }

        return false;
    }

    // The node of a client of primary-port sends EVAL for EVALSHA if this one may lack the script. Which of the two the client has sent,
    // only that node has checked. A part of a transaction across shards runs in a session without a link.
    private static bool MayStandForEvalSha(Session session, CommandRow row) =>
        (row.Flags & Flags.RunsScript) != 0 && !row.Has(Traits.NamesScript | Traits.NamesFunction)
        && (session.Link is null || session is { IsForwarded: true, CallerId: null });

    // A rule may name the SHA-1 of a script.
    private bool AllowsAsEvalSha(Session session, CommandRow eval, in Arguments call)
    {
        Span<byte> digest = stackalloc byte[SHA1.HashSizeInBytes];
        SHA1.HashData(call[1], digest);
        byte[] name = Encoding.ASCII.GetBytes(Convert.ToHexString(digest));
        var words = new ArrayBufferWriter<byte>();
        var ranges = new ArgumentRange[call.Count];
        for (int i = 0; i < ranges.Length; i++)
        {
            ReadOnlySpan<byte> word = i == 1 ? name : call[i];
            ranges[i] = new ArgumentRange(words.WrittenCount, word.Length);
            words.Write(word);
        }

        CommandRow row = serving.State.Commands[(eval.Flags & Flags.ReadOnly) != 0 ? "evalsha_ro"u8 : "evalsha"u8];
        return Check(session.User, row, new Arguments(words.WrittenSpan, ranges), Transactions.DatabaseOf(session), out _) == Denial.None;
    }

    private static KeyAccess?[] FindSimpleAccess(CommandSet commands)
    {
        const KeyFlags Complex = KeyFlags.VariableFlags | KeyFlags.NotKey;
        var found = new KeyAccess?[commands.Count];
        foreach (CommandRow row in commands.All)
        {
            if (row.FirstKey == 0 || row.Keys.Length != 1 || (row.Flags & Flags.PubSub) != 0) continue;
            KeySpec key = row.Keys[0];
            if (key is not { Begin: KeyBegin.Index, Find: KeyFind.Range, Last: 0 } || (key.Flags & Complex) != 0) continue;
            KeyAccess needed = KeyRule.NeededFor(key.Flags);
            // Some of these reply with what was there.
            if (needed != KeyAccess.Write) found[row.Id] = needed;
        }

        return found;
    }

    // A call needs the selected database if it works on data, and each one that it names.
    private static Denial CheckDatabases(Selector selector, CommandRow row, in Arguments call, int selected, out int at)
    {
        at = 0;
        if (selector.AllowsAllDatabases) return Denial.None;
        if (row.Has(Traits.EmptiesAllDatabases | Traits.EmptiesSlots)) return Denial.Database;
        bool swaps = row.Has(Traits.SwapsDatabases);
        bool worksOnData = row.Keys.Length > 0 || (row.Flags & (Flags.Write | Flags.ReadOnly)) != 0;
        if (worksOnData && !swaps && !selector.AllowsDatabase(selected)) return Denial.Database;
        bool copies = row.Has(Traits.MayWriteOtherDatabase);
        at = swaps || row.Has(Traits.SelectsDatabase) ? 1 : row.Has(Traits.WritesOtherDatabase) ? 2 : copies ? 3 : call.Count;
        for (; at < call.Count; at++)
        {
            if (copies && !Ascii.EqualsIgnoreCase(call[at - 1], "DB"u8)) continue;
            // The command itself refuses an index that is none.
            if (NumberText.TryInt64(call[at], out long index) && !selector.AllowsDatabase(index)) return Denial.Database;
        }

        at = 0;
        return Denial.None;
    }

    private Denial CheckNames(Selector selector, CommandRow row, in Arguments call, out int at)
    {
        at = 0;
        for (int i = 0; !selector.AllowsAllKeys && row.Keys.Length > 0 && i < _keys.Count; i++)
        {
            at = _keys.Position(i);
            KeyAccess needed = KeyRule.NeededFor(_keys.Flags(i));
            if (needed == KeyAccess.Write && RevealsValue(row, call)) needed = KeyAccess.Both;
            if (!selector.AllowsKey(call[at], needed)) return Denial.Key;
        }

        if (selector.AllowsAllChannels || (row.Flags & Flags.PubSub) == 0) return Denial.None;
        (int channels, bool arePatterns) = ChannelsOf(row, call);
        for (at = 1; at <= channels; at++)
            if (!selector.AllowsChannel(call[at], arePatterns)) return Denial.Channel;
        return Denial.None;
    }

    // Whether a call replies with what a key holds, or whether it holds something, although its key specification has only writes.
    private static bool RevealsValue(CommandRow row, in Arguments call)
    {
        if (!row.Has(Traits.RevealsByIncrement)) return row.Has(Traits.RevealsValue);
        // ZADD key … INCR score member
        for (int i = 2; i < call.Count - 2; i++)
            if (Ascii.EqualsIgnoreCase(call[i], "INCR"u8)) return true;
        return false;
    }

    // How many arguments are channels, from the first one on. To unsubscribe needs no permission.
    private static (int Count, bool ArePatterns) ChannelsOf(CommandRow row, in Arguments call)
    {
        if (row.Has(Traits.NamesChannel)) return (1, false);
        if (row.Has(Traits.NamesChannels)) return (call.Count - 1, false);
        return row.Has(Traits.NamesPatterns) ? (call.Count - 1, true) : (0, false);
    }
}
