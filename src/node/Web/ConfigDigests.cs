using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Access;
using Hexad.Core;
using Hexad.Options;

namespace Hexad.Web;

/// <summary>
/// Digests by which the dashboard finds a node whose users or shared options differ. They must not confirm a guessed password: that of the
/// users has 16 bits, and of a secret option only counts whether it is set.
/// </summary>
internal sealed class ConfigDigests(NodeOptions options, UserTable users)
{
    private const int UserBytes = 2, OptionBytes = 4;

    public string OfUsers => Of(users.All.Select(static user => AclLines.Sorted(user.ToString())), UserBytes);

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

            return Of(lines, OptionBytes);
        }
    }

    private static string Of(IEnumerable<string> lines, int bytes) =>
        Convert.ToHexStringLower(Sha256.Of(LosslessUtf8.GetBytes(string.Join('\n', lines))), 0, bytes);
}
