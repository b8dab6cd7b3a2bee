// Commands that add members, change their scores, and remove members by name.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class SortedSetWrites
{
    [Command("ZADD", arity: -4, Flags.Write | Flags.DenyOom | Flags.Fast, Group.SortedSet, since: "1.2.0",
        syntax: "key:key [condition:(NX | XX)^3.0.2] [comparison:(GT | LT)^6.2.0] [change:CH^3.0.2] [increment:INCR^3.0.2] "
            + "data:{score:double member}+",
        Summary = "Adds members to a sorted set or updates their scores, creating the sorted set if it does not exist.",
        Complexity = "O(log(N)) for each added member, where N is the number of members in the sorted set.",
        History =
        [
            "2.4.0|Accepts several members.",
            "3.0.2|Added the `XX`, `NX`, `CH` and `INCR` options.",
            "6.2.0|Added the `GT` and `LT` options.",
        ], Traits = Traits.RevealsByIncrement)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void ZAdd(ref CommandContext call) => AddWithOptions(ref call, AddOptions.None);

    // As Redis: ZINCRBY is read like ZADD, so an option in place of its increment is a syntax error.
    private static void AddWithOptions(ref CommandContext call, AddOptions options)
    {
        bool countChanges = false;
        int at = 2;
        for (; at < call.Count; at++)
        {
            if (call.IsKeyword(at, "NX"u8)) options |= AddOptions.IfMissing;
            else if (call.IsKeyword(at, "XX"u8)) options |= AddOptions.IfExists;
            else if (call.IsKeyword(at, "CH"u8)) countChanges = true;
            else if (call.IsKeyword(at, "INCR"u8)) options |= AddOptions.Increment;
            else if (call.IsKeyword(at, "GT"u8)) options |= AddOptions.IfGreater;
            else if (call.IsKeyword(at, "LT"u8)) options |= AddOptions.IfLess;
            else break;
        }

        int arguments = call.Count - at;
        if (arguments % 2 != 0 || arguments == 0) call.Reply.Error(ErrorReplies.Syntax);
        else if (!AreCompatible(options, arguments / 2, out ReadOnlySpan<byte> error)) call.Reply.Error(error);
        else if (AreScores(ref call, at)) Add(ref call, new ScoreArguments(at, isGeo: false), options, countChanges);
    }

    [Command("ZINCRBY", arity: 4, Flags.Write | Flags.DenyOom | Flags.Fast, Group.SortedSet, since: "1.2.0",
        syntax: "key:key increment:integer member",
        Summary = "Adds a number to the score of a member of a sorted set; a missing member counts as 0.",
        Complexity = "O(log(N)) where N is the number of members in the sorted set.", Traits = Traits.RepliesBriefly)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void ZIncrBy(ref CommandContext call) => AddWithOptions(ref call, AddOptions.Increment);

    [Command("ZREM", arity: -3, Flags.Write | Flags.Fast, Group.SortedSet, since: "1.2.0",
        syntax: "key:key member+",
        Summary = "Removes members from a sorted set, and the sorted set itself when no member is left.",
        Complexity = "O(M*log(N)) where N is the number of members in the sorted set and M the number of members to remove.",
        History = ["2.4.0|Accepts several members."])]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void ZRem(ref CommandContext call)
    {
        EntryRef entry = call.FindForWrite(call[1]);
        if (!SortedSetReads.Exists(ref call, entry, ReplyWhenMissing.Zero)) return;
        SortedSetEdit set = SortedSetEdit.Begin(call, entry);
        int removed = 0;
        for (int i = 2; i < call.Count && set.Count > 0; i++)
            if (set.Remove(call[i])) removed++;
        set.Finish(call, call[1], "zrem", removed);
        call.Reply.Integer(removed);
    }

    private static bool AreCompatible(AddOptions options, int members, out ReadOnlySpan<byte> error)
    {
        bool ifMissing = (options & AddOptions.IfMissing) != 0;
        bool greater = (options & AddOptions.IfGreater) != 0, less = (options & AddOptions.IfLess) != 0;
        error = default;
        if (ifMissing && (options & AddOptions.IfExists) != 0) error = ErrorReplies.AddNxAndXx;
        else if ((ifMissing && (greater || less)) || (greater && less)) error = ErrorReplies.AddGtLtNx;
        else if ((options & AddOptions.Increment) != 0 && members > 1) error = ErrorReplies.AddIncrOnce;
        return error.IsEmpty;
    }

    private static bool AreScores(ref CommandContext call, int first)
    {
        for (int i = first; i < call.Count; i += 2)
        {
            if (FloatText.TryParse(call[i], out _)) continue;
            call.Reply.Error(ErrorReplies.NotAFloat);
            return false;
        }

        return true;
    }

    /// <summary>Adds members whose scores have been checked, and replies.</summary>
    internal static void Add(ref CommandContext call, ScoreArguments arguments, AddOptions options, bool countChanges)
    {
        int members = arguments.CountIn(ref call);
        EntryRef entry = call.FindForWrite(call[1]);
        if (entry.Found && !call.Holds(entry, ObjectType.SortedSet)) return;
        bool increments = (options & AddOptions.Increment) != 0;
        if (!entry.Found && (options & AddOptions.IfExists) != 0)
        {
            if (increments) call.Reply.Null();
            else call.Reply.Integer(0);
            return;
        }

        SortedSetEdit set = SortedSetEdit.Begin(call, entry, members, arguments.Member(ref call, 0).Length);
        Tally tally = AddAll(ref call, ref set, arguments, options);
        set.Finish(call, call[1], increments ? "zincr" : "zadd", tally.Added + tally.Updated);
        if (tally.NotANumber) call.Reply.Error(ErrorReplies.ScoreNotANumber);
        else if (!increments) call.Reply.Integer(countChanges ? tally.Added + tally.Updated : tally.Added);
        else if (tally.HasScore) call.Reply.Double(tally.Score);
        else call.Reply.Null();
    }

    private static Tally AddAll(ref CommandContext call, scoped ref SortedSetEdit set, ScoreArguments arguments, AddOptions options)
    {
        var tally = default(Tally);
        int members = arguments.CountIn(ref call);
        for (int i = 0; i < members; i++)
        {
            arguments.TryScore(ref call, i, out double score);
            AddOutcome outcome = set.Add(arguments.Member(ref call, i), ref score, options);
            tally.Score = score;
            if (outcome == AddOutcome.Added) tally.Added++;
            else if (outcome == AddOutcome.Updated) tally.Updated++;
            tally.HasScore |= outcome is not (AddOutcome.Nothing or AddOutcome.NotANumber);
            tally.NotANumber |= outcome == AddOutcome.NotANumber;
        }

        return tally;
    }

    /// <summary>What <see cref="AddAll"/> has done. The score is that of the last member.</summary>
    private struct Tally
    {
        public int Added;
        public int Updated;
        /// <summary>Whether the options let the last member through: otherwise ZADD with INCR returns null.</summary>
        public bool HasScore;
        public bool NotANumber;
        public double Score;
    }
}

/// <summary>The arguments from <paramref name="first"/> on: score and member, or longitude, latitude and member, for each member.</summary>
internal readonly struct ScoreArguments(int first, bool isGeo)
{
    private readonly int _perMember = isGeo ? 3 : 2;

    public int CountIn(scoped ref CommandContext call) => (call.Count - first) / _perMember;

    /// <summary>The member at an index.</summary>
    public ReadOnlySpan<byte> Member(scoped ref CommandContext call, int index) => call[first + (index + 1) * _perMember - 1];

    /// <summary>Reads the score of the member at an index. Returns false if it is none.</summary>
    public bool TryScore(scoped ref CommandContext call, int index, out double score)
    {
        int at = first + index * _perMember;
        if (!isGeo) return FloatText.TryParse(call[at], out score);
        score = 0;
        if (!FloatText.TryParse(call[at], out double longitude) || !FloatText.TryParse(call[at + 1], out double latitude)) return false;
        score = GeoHash.ScoreOf(new GeoPoint(longitude, latitude));
        return true;
    }
}
