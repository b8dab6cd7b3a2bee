using System.Collections.Generic;
using System.Globalization;

using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>Where the sentinels of a cluster send clients. Its standby passes that on.</summary>
/// <param name="Primary">The address that they name.</param>
/// <param name="Hosts">Some machines of the cluster, which can name the next primary.</param>
public sealed record Referral(Endpoint Primary, IReadOnlyList<string> Hosts)
{
    public const int MaxHosts = 8;

    /// <summary>Null if the text is something else.</summary>
    public static Referral? Decode(string? text) =>
        text?.Split(' ') is [{ Length: > 0 } host, var number, .. { Length: <= MaxHosts } hosts]
        && ushort.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? new Referral(new Endpoint(host, port), hosts) : null;

    public string Encode() => string.Join(' ', [Primary.Address, $"{Primary.Port}", .. Hosts]);
}
