using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>
/// Digests by which the dashboard finds a node whose users or shared options differ. Every viewer gets them, so no password is a part of
/// them: even a short digest would rule out nearly all guesses. Of a secret option only counts whether it is set.
/// </summary>
internal sealed class ConfigDigests(NodeOptions options, UserTable users)
{
    private const int DigestBytes = 4;

    private readonly ConditionalWeakTable<UserRights, string> _ofRights = [];

    public string OfUsers => Of(users.All.Select(user => $"{user.Name} {_ofRights.GetValue(user.Rights, WithoutPasswords)}"));

    public string OfOptions
    {
        get
        {
            List<string> lines = [];
            foreach (OptionRow row in NodeOptions.Rows)
            {
                if (row.Is(OptionTraits.Hidden) || !SharedOptions.Has(row.Name)) continue;
                string text = options.GetText(row);
                lines.Add((row.Is(OptionTraits.Sensitive) || SharedOptions.IsPath(row.Name)) && text.Length > 0 ? "set" : text);
            }

            return Of(lines);
        }
    }

    private static string WithoutPasswords(UserRights rights)
    {
        IEnumerable<string> rules = rights.ToString().Split(' ').Where(static rule => rule is not (['#', ..] or "nopass"));
        return Of([AclLines.Sorted(string.Join(' ', rules), name => !CommandReplies.TryCategory(name, out Commands.Acl category) ? []
            : [.. rights.Selectors[0].Known.All.Where(row => (row.Categories & category) != 0).Select(static row => row.FullName)])]);
    }

    private static string Of(IEnumerable<string> lines) =>
        Convert.ToHexStringLower(SHA256.HashData(LosslessUtf8.GetBytes(string.Join('\n', lines))), 0, DigestBytes);
}
