using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Chaos.Replies;

/// <summary>A command or a transaction, with its effect on the model. It runs as a whole, or not at all.</summary>
/// <param name="Apply">Returns the contents after the step, and the reply to its last command.</param>
internal sealed record Step(Kind Kind, string[][] Commands, Func<Contents, (Contents After, string Reply)> Apply)
{
    /// <summary>Which replies are right besides the predicted one, for those that depend on more than the model.</summary>
    public Func<string, bool> AlsoAccepts { get; init; } = static _ => false;

    public string Request => string.Concat(Commands.Select(static command => Frames.Bulks(command)));

    public static Step Of(string[] command, Func<Contents, (Contents, string)> apply) => new(Kind.Commands, [command], apply);

    public static Step Reading(string[] command, Func<Contents, string> reply) => Of(command, contents => (contents, reply(contents)));

    public static Step Transaction(Step[] parts) =>
        new(Kind.Transactions, [["MULTI"], .. parts.SelectMany(static part => part.Commands), ["EXEC"]], contents =>
        {
            string[] replies = new string[parts.Length];
            for (int i = 0; i < parts.Length; i++) (contents, replies[i]) = parts[i].Apply(contents);
            return (contents, Frames.Array(replies));
        });

    /// <summary>Reads the replies to this step, and returns the contents after it; null if a fault has made the server refuse it.</summary>
    /// <exception cref="ViolationException">A reply is wrong.</exception>
    /// <exception cref="BrokenLinkException">The outcome is unknown.</exception>
    public Contents? Check(Link link, Contents before, Tally tally)
    {
        (Contents after, string lastReply) = Apply(before);
        bool isRefused = false;
        for (int i = 0; i < Commands.Length; i++)
        {
            bool isLast = i == Commands.Length - 1;
            string reply = link.Read(), expected = isLast ? lastReply : i == 0 ? Frames.Ok : Frames.Queued;
            if (isLast && isRefused) expected = "-EXECABORT Transaction discarded because of previous errors.\r\n";
            if (reply.StartsWith("-UNCOMMITTED ") && link.WasDisturbed()) throw new BrokenLinkException(reply);
            if (IsRefusal(reply) && link.WasDisturbed()) isRefused = true;
            else if (reply != expected && !(isLast && AlsoAccepts(reply))) throw Wrong(link, Commands[i], expected, reply);
            tally.Add(Kind.RepliesChecked);
        }

        tally.Add(isRefused ? Kind.CallsRefusedInFaults : Kind);
        return isRefused ? null : after;
    }

    public override string ToString() => string.Join("; ", Commands.Select(Print));

    private static bool IsRefusal(string reply)
    {
        const string Aborted = "-EXECABORT Transaction discarded because of: ";
        return Frames.IsRefusal(reply.StartsWith(Aborted) ? "-" + reply[Aborted.Length..] : reply);
    }

    private static string Print(IEnumerable<string> command) => Frames.Print(string.Join(' ', command));

    private static ViolationException Wrong(Link link, string[] command, string expected, string reply)
    {
        int same = expected.AsSpan().CommonPrefixLength(reply), from = Math.Max(0, same - 60);
        return new ViolationException($"wrong reply from {link.Server} to {Print(command)}\n    from byte {from} on, expected " +
            $"{Frames.Print(expected[from..])}\n    and got {Frames.Print(reply[from..])}");
    }
}
