using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// What <c>hexad apply</c> has given a user. The rights may have been edited since, and a password revoked. Neither must be undone by
/// options that have not changed. Each user has a line: NAME ROLE FINGERPRINT ...
/// </summary>
internal sealed record ProvidedUser(string Name, string Role, string[] Fingerprints)
{
    private const string Entry = ClusterGoal.Prefix + "provided-users", NoRole = "-";
    private const int MaxPasswords = 8, FingerprintLength = 16;

    public static ProvidedUser Of(NodeSession node, string name) => In(node.Known(Entry), name);

    public static void Update(ClusterFacts facts, string name, Func<ProvidedUser, ProvidedUser> change) => facts.Update(Entry, text =>
        string.Join('\n', LinesOf(text).Where(line => line.Split(' ')[0] != name).Append(change(In(text, name)).Encode())));

    public bool HasHad(string passwordHash) => Fingerprints.Contains(passwordHash[..FingerprintLength]);

    public ProvidedUser With(string passwordHash) =>
        this with { Fingerprints = [.. Fingerprints.Union([passwordHash[..FingerprintLength]]).TakeLast(MaxPasswords)] };

    private static ProvidedUser In(string? text, string name) =>
        LinesOf(text).Select(static line => line.Split(' ')).FirstOrDefault(words => words[0] == name) is [_, var role, .. var rest]
            ? new ProvidedUser(name, role, rest) : new ProvidedUser(name, NoRole, []);

    private static string[] LinesOf(string? text) => (text ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private string Encode() => string.Join(' ', (string[])[Name, Role, .. Fingerprints]);
}
