using System.Linq;
using System.Net;
using System.Text.RegularExpressions;

namespace Hexad.Chaos.Replies;

/// <summary>
/// What belongs to one client. Its name is its user, and is in its keys, channels and values. It connects from an address of its own. So
/// each line of a log shows both whose command it has, and on whose connection that has run.
/// </summary>
internal sealed partial record Identity(int Number)
{
    /// <summary>Each password of a client begins with this, and nothing else does.</summary>
    public const string PasswordPrefix = "secret-";

    private const string Network = "127.0.9.";

    /// <summary>The source of the connections that are not those of a client.</summary>
    public static Identity Administrator { get; } = new(99);

    public string Name => $"client{Number:D2}";

    public string Password => $"{PasswordPrefix}of-number-{Number}";

    public IPAddress Address => IPAddress.Parse(Network + Number);

    public string[] UserCommand => ["ACL", "SETUSER", Name, "on", $">{Password}", $"~{Name}:*", $"&{Name}:*", "+@all", "-@admin"];

    /// <summary>Who connects from "host:port"; null for a node or a script.</summary>
    public static Identity? At(string address) =>
        address.StartsWith(Network) ? new(int.Parse(address.Split(':')[0][Network.Length..])) : null;

    /// <summary>The clients that a text names.</summary>
    public static Identity[] In(string text) =>
        [.. NamePattern().Matches(text).Select(static name => new Identity(int.Parse(name.Groups[1].Value))).Distinct()];

    public override string ToString() => Name;

    [GeneratedRegex(@"client(\d\d)")]
    private static partial Regex NamePattern();
}
