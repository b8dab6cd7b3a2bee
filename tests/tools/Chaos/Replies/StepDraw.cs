using System;
using System.Linq;
using Hexad.Core;

namespace Hexad.Chaos.Replies;

/// <summary>Draws the steps of one pipeline.</summary>
internal sealed class StepDraw(KeySet keys, bool isResp3, SeededRandom random, Scene scene)
{
    private const int Megabyte = 1 << 20, LargestValue = 3 * Megabyte, MostSteps = 8, LongScriptMs = 10, LongestScriptMs = 200;

    // It uses its arguments after the loop, during which the server may have received the bytes of others.
    private const string Script = "local count = redis.call('INCR', KEYS[1]) for i = 1, tonumber(ARGV[1]) do end "
        + "redis.call('SET', KEYS[2], ARGV[2]) return {count, ARGV[2]}";

    // Values are cut from this at random offsets, so that a misplaced part of one does not fit.
    private static readonly string Letters = string.Create(LargestValue + Megabyte, new SeededRandom(1), static (letters, dice) =>
    {
        foreach (ref char letter in letters) letter = "abdfghjkmopquvwxyzABDFGHJKMOPQUVWXYZ$*+-\r\n"[dice.Below(42)];
    });

    public Step Login()
    {
        Identity owner = keys.Owner;
        if (!isResp3) return Step.Reading(["AUTH", owner.Name, owner.Password], static _ => Frames.Ok) with { Kind = Kind.Logins };
        return Step.Reading(["HELLO", "3", "AUTH", owner.Name, owner.Password], static _ => "a map with proto 3") with
        {
            Kind = Kind.Logins,
            AlsoAccepts = static reply => reply.StartsWith('%') && reply.Contains(Frames.Bulk("proto") + Frames.Number(3)),
        };
    }

    /// <summary>Some steps, none of which blocks.</summary>
    public Step[] Mix() => [.. Enumerable.Range(0, 1 + random.Below(MostSteps)).Select(_ => random.Below(200) switch
    {
        < 1 => Eval(),
        < 22 => Step.Transaction([.. Enumerable.Range(0, 1 + random.Below(4)).Select(_ => random.Below(200) == 0 ? Eval() : OnKeys())]),
        < 46 => OnConnection(),
        _ => OnKeys(),
    })];

    /// <summary>A large value, and more reads of it than the buffers of a socket can hold.</summary>
    public Step[] LargeReplies() => [SetText(Value(Megabyte + 1 + random.Below(2 * Megabyte))), GetText(), GetText(), GetText()];

    /// <summary>A long script with a short request, so that the commands behind it are near the start of the server's input.</summary>
    public Step Spin()
    {
        long loops = (LongestScriptMs / 4 + random.Below(LongestScriptMs * 3 / 4)) * scene.LoopsPerMs;
        return new(Kind.LongScripts, [["EVAL", $"for i=1,{loops} do end return 1", "1", keys.Count]], static c => (c, Frames.Number(1)));
    }

    public Step Echo()
    {
        string value = Value(Skewed(40_000));
        return Step.Reading(["ECHO", value], _ => Frames.Bulk(value));
    }

    public Step PopThatTimesOut() => new(Kind.PopsThatTimeOut, [["BLPOP", keys.Named("nothing"), $"0.0{1 + random.Below(5)}"]],
        contents => (contents, isResp3 ? "_\r\n" : "*-1\r\n"));

    public Step PushMail()
    {
        string mail = Element();
        return Step.Of(["RPUSH", keys.Mail, mail], contents => (contents with { Mail = mail }, Frames.Number(1)));
    }

    public Step PopMail() => new(Kind.PopsThatAreWoken, [["BLPOP", keys.Mail, "0"]],
        contents => (contents with { Mail = null }, Frames.Bulks(keys.Mail, contents.Mail ?? "")));

    public Step Subscribe(string channel) =>
        Step.Reading(["SUBSCRIBE", channel], _ => Frames.Push(isResp3, Frames.Bulk("subscribe"), Frames.Bulk(channel), Frames.Number(1)));

    /// <param name="mayMissSubscriber">Whether the count may leave out the subscriber, which can be at another node.</param>
    public Step Publish(string channel, Func<bool> mayMissSubscriber) =>
        new(Kind.MessagesPublished, [["PUBLISH", channel, Element() + Value(Skewed(64 << 10))]], static same => (same, Frames.Number(1)))
        {
            AlsoAccepts = reply => reply == Frames.Number(0) && mayMissSubscriber(),
        };

    private Step Eval()
    {
        int durationMs = Skewed(LongestScriptMs + 1) - 1;
        string note = Value(Skewed(2_000));
        return new Step(durationMs >= LongScriptMs ? Kind.LongScripts : Kind.ShortScripts,
            [["EVAL", Script, "2", keys.Count, keys.Note, $"{durationMs * scene.LoopsPerMs}", note]],
            c => (c with { Count = c.Count + 1, Note = note }, Frames.Array(Frames.Number(c.Count + 1), Frames.Bulk(note))));
    }

    private Step OnConnection() => random.Below(4) switch
    {
        0 => Step.Reading(["ACL", "WHOAMI"], _ => Frames.Bulk(keys.Owner.Name)),
        1 => Step.Reading(["GET", $"forbidden:{keys.Tag}"], static _ => "-NOPERM No permissions to access a key\r\n"),
        2 => Step.Reading(["PING"], static _ => "+PONG\r\n"),
        _ => Echo(),
    };

    private Step OnKeys()
    {
        string element = Element();
        int amount = 1 + random.Below(1_000);
        return random.Below(14) switch
        {
            0 or 1 => SetText(Value(Skewed(random.Below(30) == 0 ? LargestValue : 40_000))),
            2 => GetText(),
            3 => Step.Of(["APPEND", keys.Text, element],
                c => (c with { Text = c.Text + element }, Frames.Number((c.Text?.Length ?? 0) + element.Length))),
            4 => Step.Of(["SET", keys.Note, element, "GET"], c => (c with { Note = element }, Frames.BulkOrNull(c.Note, isResp3))),
            5 => Step.Of(["GETDEL", keys.Note], c => (c with { Note = null }, Frames.BulkOrNull(c.Note, isResp3))),
            6 or 7 => Step.Of(["INCRBY", keys.Count, $"{amount}"],
                c => (c with { Count = c.Count + amount }, Frames.Number(c.Count + amount))),
            8 => Step.Of(["RPUSH", keys.Queue, element],
                c => (c with { Queue = $"{c.Queue}{element} " }, Frames.Number(c.Elements.Length + 1))),
            9 => Step.Of(["LPOP", keys.Queue],
                c => (c with { Queue = c.Queue[(c.Queue.IndexOf(' ') + 1)..] }, Frames.BulkOrNull(c.Elements.FirstOrDefault(), isResp3))),
            10 => Step.Reading(["LRANGE", keys.Queue, "0", "-1"], static c => Frames.Bulks(c.Elements)),
            11 => Step.Of(["HSET", keys.Hash, KeySet.FieldName, element],
                c => (c with { Field = element }, Frames.Number(c.Field is null ? 1 : 0))),
            12 => Step.Reading(["HGETALL", keys.Hash], c => c.Field is null ? (isResp3 ? "%0\r\n" : "*0\r\n")
                : (isResp3 ? "%1\r\n" : "*2\r\n") + Frames.Bulk(KeySet.FieldName) + Frames.Bulk(c.Field)),
            _ => Step.Of(["ZINCRBY", keys.Scores, $"{amount}", KeySet.MemberName],
                c => (c with { Score = c.Score + amount }, isResp3 ? $",{c.Score + amount}\r\n" : Frames.Bulk($"{c.Score + amount}"))),
        };
    }

    private Step GetText() => Step.Reading(["GET", keys.Text], c => Frames.BulkOrNull(c.Text, isResp3));

    private Step SetText(string value) => new(
        value.Length == 1 ? Kind.ValuesOfOneByte : value.Length > Megabyte ? Kind.ValuesAboveOneMegabyte : Kind.Commands,
        [["SET", keys.Text, value]], c => (c with { Text = value }, Frames.Ok));

    private string Element() => $"{keys.Owner}/{random.Next():x}";

    private string Value(int length)
    {
        string name = length > keys.Owner.Name.Length ? keys.Owner.Name : "";
        return string.Concat(name, Letters.AsSpan(random.Below(Megabyte), length - name.Length));
    }

    // From 1 to the limit, with the same chance for each order of magnitude.
    private int Skewed(int limit) => (int)Math.Pow(limit + 1, random.Fraction());
}
