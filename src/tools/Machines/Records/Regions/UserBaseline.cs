using System;
using System.Collections.Generic;
using System.IO;
using System.IO.Compression;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>The users that the source had when a standby last took its changes. Users follow only in a pair that has this entry.</summary>
/// <param name="SourceId">The region that had them.</param>
/// <param name="Generation">It grows with each change of direction, so the region that has followed last has the higher one.</param>
/// <param name="Users">By name.</param>
internal sealed record UserBaseline(string SourceId, long Generation, Dictionary<string, ListedUser> Users)
{
    public const string Entry = "users-of-source";

    // This copy of the users and the pending ones must fit into one share of the shared document, with other entries. So beyond this
    // length, they are one line: the mark, and their Brotli stream in Base64.
    private const int MaxPlainLength = 700_000;

    private const char PendingMark = '+', CompressedMark = '*';

    /// <summary>Later versions of users, which a round that has not ended may have applied.</summary>
    public IReadOnlyList<ListedUser> Pending { get; init; } = [];

    /// <summary>What later releases have appended to the first line, each word after a space.</summary>
    public string UnknownWords { get; init; } = "";

    /// <summary>The reply to ACL LIST, without the user of the nodes, which only a rotation changes.</summary>
    public static Dictionary<string, ListedUser> UsersIn(Reply list) => ByName(list.Elements.Select(static line => line.Text));

    public static UserBaseline? Parse(string? text)
    {
        if (text?.Split('\n') is not { } lines) return null;
        if (lines[0].Split(' ') is not [var id, var number, .. var unknown] || InfoFields.NumberIn(number) is not { } generation)
            throw new MachineException($"The fact {Entry} is invalid. Run 'hexad regions' with '--users separate', then '--users follow'.");
        string[] users = lines is [_, [CompressedMark, .. var compressed]] ? Decompress(compressed).Split('\n') : lines[1..];
        ILookup<bool, string> byPending = users.ToLookup(static line => line.StartsWith(PendingMark));
        return new UserBaseline(id, generation, ByName(byPending[false]))
        {
            Pending = [.. byPending[true].Select(static line => UserOf(line[1..]))],
            UnknownWords = string.Join(' ', unknown.Prepend("")),
        };
    }

    /// <summary>Counts the pending users that the region of this entry has, and drops the others.</summary>
    public UserBaseline Settled(Dictionary<string, ListedUser> ofHolder)
    {
        var users = new Dictionary<string, ListedUser>(Users);
        foreach (ListedUser pending in Pending)
        {
            if (ofHolder.TryGetValue(pending.Name, out ListedUser? held)
                && held == ListedUser.Merge(Users.GetValueOrDefault(pending.Name), pending, held)) users[pending.Name] = pending;
        }

        return this with { Users = users, Pending = [] };
    }

    public string Encode()
    {
        string[] lines = [.. Users.Values.Select(static user => user.Line).Order(StringComparer.Ordinal),
            .. Pending.Select(static user => PendingMark + user.Line)];
        if (lines.Sum(static line => line.Length) > MaxPlainLength) lines = [CompressedMark + Compress(string.Join('\n', lines))];
        return string.Join('\n', lines.Prepend($"{SourceId} {Generation}{UnknownWords}"));
    }

    public static Dictionary<string, ListedUser> ByName(IEnumerable<string> lines) => lines.Select(UserOf)
        .Where(static user => user.Name != MachineDirectory.User).DistinctBy(static user => user.Name)
        .ToDictionary(static user => user.Name);

    private static string Compress(string text)
    {
        using var compressed = new MemoryStream();
        using (var stream = new BrotliStream(compressed, CompressionLevel.Optimal)) stream.Write(LosslessUtf8.GetBytes(text));
        return Convert.ToBase64String(compressed.ToArray());
    }

    private static string Decompress(string text)
    {
        using var plain = new MemoryStream();
        using var stream = new BrotliStream(new MemoryStream(Convert.FromBase64String(text)), CompressionMode.Decompress);
        stream.CopyTo(plain);
        return LosslessUtf8.GetString(plain.ToArray());
    }

    private static ListedUser UserOf(string line) =>
        ListedUser.Parse(line) ?? throw new MachineException("A list of users has an invalid line.");
}
