using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Access;
using Hexad.Core;

namespace Hexad.SharedFacts;

/// <summary>
/// What the users of this node allow, in a form that another cluster can compare. A user that is on has a grant for each password, and
/// one for its permissions. A grant is <c>checksum=user</c>, and is of no use for a login.
/// </summary>
internal sealed class Grants(UserTable users)
{
    /// <summary>The limit of a list, which is enough for about a thousand users.</summary>
    public const int MaxLength = 64 << 10;

    private const int ChecksumLength = 16;

    private UserRights[] _listed = [];
    private string _list = "";

    /// <summary>All grants, with spaces between them.</summary>
    public string List
    {
        get
        {
            // A change replaces the rights of a user.
            IEnumerable<UserRights> present = users.All.Select(static user => user.Rights);
            if (present.SequenceEqual(_listed)) return _list;
            _listed = [.. present];
            return _list = string.Join(' ', users.All.Where(static user => user.Rights.IsOn).SelectMany(Of));
        }
    }

    public static string[] Split(string? list) => list?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];

    public static bool IsList(string list) => list.Length <= MaxLength && Array.TrueForAll(Split(list), IsGrant);

    public static string UserOf(string grant) => grant.Split('=', 2)[^1];

    private static bool IsGrant(string text) => text.IndexOf('=') == ChecksumLength && text[..ChecksumLength].All(char.IsAsciiHexDigit);

    private static IEnumerable<string> Of(User user)
    {
        UserRights rights = user.Rights;
        IEnumerable<string> logins = rights.HasNoPassword ? ["nopass"] : rights.Passwords.Select(static it => Convert.ToHexString(it));
        return logins.Append(AclLines.Sorted(rights.Permissions))
            .Select(text => $"{Crc64.Continue(0, Encoding.Latin1.GetBytes(text)):x16}={user.Name}");
    }
}
