using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Durability;

namespace Hexad.SharedFacts;

/// <summary>
/// In a source, the <see cref="Grants"/> of each registered standby. They are in the document, and so are known while the standby is
/// away. A grant gets a mark once the source has it too. That distinguishes what was revoked here from what was made there.
/// </summary>
internal sealed class ReportedGrants(CallsModule calls, NodeCopy copy, Amendments amendments, Grants own)
{
    public const string Prefix = "grants:";

    private const char CommonMark = '+';

    // Standbys must leave room for the other entries of their share of the document.
    private const int MaxTotalLength = SharedDocument.MaxBytes / 4;

    private bool _isAmending;

    /// <summary>Whether the document agrees with a report. If not, this begins to store it, and the standby repeats it soon.</summary>
    public bool Note(string id, string list)
    {
        string? stored = copy.Document[Prefix + id];
        int othersLength = copy.Document.Under(Prefix).Where(entry => entry.Name != id).Sum(static entry => entry.Value.Length);
        string? next = Grants.IsList(list) && othersLength + list.Length <= MaxTotalLength ? Marked(list, stored) : null;
        if (next == stored) return true;
        if (_isAmending) return false;
        _isAmending = true;
        var amendment = new Amendment { Values = { [Prefix + id] = next }, IfValues = { [Prefix + id] = stored } };
        calls.Soon(() => amendments.SendForTool(amendment, Spread, _ => _isAmending = false));
        return false;

        void Spread(Amended result) => copy.Spread(result.Document, calls.Living(), _ => _isAmending = false);
    }

    /// <summary>The users of which a standby has grants that this node lacks, each with <c>revoked</c> or <c>own</c>.</summary>
    public IEnumerable<(string Kind, string User)> Surplus(string id)
    {
        if (copy.Document[Prefix + id] is not { } stored) return [("unknown", "")];
        HashSet<string> present = [.. Grants.Split(own.List)];
        return Grants.Split(stored).Where(grant => !present.Contains(grant.TrimStart(CommonMark))).GroupBy(Grants.UserOf)
            .Select(static user => (user.Any(static grant => grant[0] == CommonMark) ? "revoked" : "own", user.Key));
    }

    private string Marked(string list, string? stored)
    {
        IEnumerable<string> marked = Grants.Split(stored).Where(static grant => grant[0] == CommonMark).Select(static grant => grant[1..]);
        HashSet<string> common = [.. Grants.Split(own.List), .. marked];
        return string.Join(' ', Grants.Split(list).Select(grant => common.Contains(grant) ? CommonMark + grant : grant));
    }
}
