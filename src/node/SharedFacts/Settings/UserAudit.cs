using System;
using System.Collections.Generic;
using Hexad.Access;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SharedFacts;

/// <summary>Logs the users that a client changes in the shared settings, by whichever command. Null is the source of a standby.</summary>
internal sealed class UserAudit(NodeState node, Session? client)
{
    public void Committed(SharedDocument before, Dictionary<string, string?> values) => Log("", before, values);

    /// <summary>The change has been sent to the document's owner, which has not confirmed it.</summary>
    public void InDoubt(SharedDocument before, Dictionary<string, string?> values) => Log("may have ", before, values);

    private void Log(string prefix, SharedDocument before, Dictionary<string, string?> values)
    {
        // When sharing is switched off, the entries go, and the nodes keep their users.
        if (values.GetValueOrDefault(SettingEntries.Revision) is null) return;
        foreach ((string entry, string? rules) in values)
        {
            if (!entry.StartsWith(SettingEntries.User, StringComparison.Ordinal) || before[entry] == rules) continue;
            string user = entry[SettingEntries.User.Length..];
            string action = prefix + (rules is null ? AuditText.Deleted(user) : AuditText.Set(user));
            node.Host.Log(LogLevel.Notice, client is null ? AuditText.OfSource(action) : AuditText.Of(action, client));
        }
    }
}
