using System;
using System.Collections.Generic;
using Hexad.ChangeRules;

namespace Hexad.ChangeLog;

/// <summary>The backups and standbys that the cluster remembers until an operator removes them.</summary>
public interface IRegistry
{
    event Action<Registration>? Removed;

    IEnumerable<Registration> All { get; }

    /// <summary>Takes what a reader has stored, and registers it if it is new. False if there are too many.</summary>
    bool TryNote(Registration report);

    /// <summary>Takes what the users of a standby allow. False while that is not stored, so that the standby has to repeat it.</summary>
    bool NoteGrants(string id, string list);
}
