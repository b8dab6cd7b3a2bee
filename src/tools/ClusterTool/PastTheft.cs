using System;
using System.Collections.Generic;
using System.Security.Cryptography;
using System.Text;

namespace Hexad.ClusterTool;

/// <summary>What a restore must not bring back into a cluster whose secrets have been stolen.</summary>
/// <param name="EndUnixMs">Until then, users and options may have been set with the stolen secrets.</param>
/// <param name="Digests">Those of the stolen logins, and of the function libraries that the operator has struck.</param>
public sealed record PastTheft(long EndUnixMs, IReadOnlySet<string> Digests)
{
    private const int DigestBytes = 12;

    public static string DigestOf(byte[] value) => Convert.ToHexStringLower(SHA256.HashData(value), 0, DigestBytes);

    public bool Includes(byte[] value) => Digests.Contains(DigestOf(value));

    /// <summary>Whether a rule of ACL LIST is the hash of a password that the stolen disk has.</summary>
    public bool IsStolenPassword(string rule) => rule.StartsWith('#') && Includes(Encoding.UTF8.GetBytes(rule[1..]));
}
