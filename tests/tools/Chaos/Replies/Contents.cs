using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;

namespace Hexad.Chaos.Replies;

/// <summary>The model: the values of the keys of a <see cref="KeySet"/>. Null and 0 stand for a key that does not exist.</summary>
/// <param name="Queue">The elements of a list, each followed by a blank.</param>
/// <param name="Mail">The only element of the list on which the client blocks.</param>
internal sealed record Contents(
    string? Text = null, string? Note = null, long Count = 0, string Queue = "", string? Mail = null, string? Field = null, long Score = 0)
{
    public static Contents Empty { get; } = new();

    public string[] Elements => Queue.Split(' ')[..^1];
}

/// <summary>The names of the keys that a client uses at a time. They share a hash tag.</summary>
internal sealed record KeySet(Identity Owner, int Generation)
{
    public const string FieldName = "field", MemberName = "member";

    public string Tag => $"{{{Owner}.{Generation}}}";

    public int Slot => SlotIndex.Of(Encoding.ASCII.GetBytes(Tag)).Value;

    public string Text => Named("text");

    public string Note => Named("note");

    public string Count => Named("count");

    public string Queue => Named("queue");

    public string Mail => Named("mail");

    public string Hash => Named("hash");

    public string Scores => Named("scores");

    public string[] All => [Text, Note, Count, Queue, Mail, Hash, Scores];

    public string Named(string name) => $"{Owner}:{Tag}:{name}";

    /// <summary>The command that reads the whole value of one of the keys of any set.</summary>
    public static string[] ReadOf(string key) => key[(key.LastIndexOf(':') + 1)..] switch
    {
        "queue" or "mail" => ["LRANGE", key, "0", "-1"],
        "hash" => ["HGETALL", key],
        "scores" => ["ZRANGE", key, "0", "-1", "WITHSCORES"],
        _ => ["GET", key],
    };

    /// <summary>Whether this is the reply to <see cref="ReadOf"/> for a key that does not exist.</summary>
    public static bool IsAbsent(string reply) => reply is "$-1\r\n" or "*0\r\n";

    /// <summary>The replies in RESP2 to <see cref="ReadOf"/>, in the order of <see cref="All"/>.</summary>
    public static string[] RepliesFor(Contents contents) =>
    [
        .. ((IEnumerable<string?>)[contents.Text, contents.Note, contents.Count == 0 ? null : $"{contents.Count}"])
            .Select(static value => Frames.BulkOrNull(value, isResp3: false)),
        Frames.Bulks(contents.Elements),
        contents.Mail is null ? Frames.Array() : Frames.Bulks(contents.Mail),
        contents.Field is null ? Frames.Array() : Frames.Bulks(FieldName, contents.Field),
        contents.Score == 0 ? Frames.Array() : Frames.Bulks(MemberName, $"{contents.Score}"),
    ];
}
