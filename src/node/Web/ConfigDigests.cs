using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Access;
using Hexad.Core;
using Hexad.Options;

namespace Hexad.Web;

/// <summary>
/// Digests by which the dashboard finds a node whose users or shared options differ. Every viewer gets them, so no password is a part of
/// them: even a short digest would rule out nearly all guesses. Of a secret option only counts whether it is set.
/// </summary>
internal sealed class ConfigDigests(NodeOptions options, UserTable users)
{
    private const int DigestBytes = 4;

    public string OfUsers => Of(users.All.Select(WithoutPasswords));

    public string OfOptions
    {
        get
        {
            List<string> lines = [];
            foreach (OptionRow row in NodeOptions.Rows)
            {
                if (row.Is(OptionTraits.Hidden) || !SharedOptions.Has(row.Name)) continue;
                string text = options.GetText(row);
                lines.Add(row.Is(OptionTraits.Sensitive) && text.Length > 0 ? "set" : text);
            }

            return Of(lines);
        }
    }

    private static string WithoutPasswords(User user)
    {
        IEnumerable<string> rules = user.Rights.ToString().Split(' ').Where(static rule => rule is not (['#', ..] or "nopass"));
        return $"{user.Name} {AclLines.Sorted(string.Join(' ', rules))}";
    }

    private static string Of(IEnumerable<string> lines) =>
        Convert.ToHexStringLower(Sha256.Of(LosslessUtf8.GetBytes(string.Join('\n', lines))), 0, DigestBytes);
}
