namespace Hexad.Core;

/// <summary>What a logged event of the cluster means for an operator. The dashboard selects and colors events by it.</summary>
public enum EventKind
{
    /// <summary>Shown only on request.</summary>
    Detail,

    /// <summary>A role, an address or a set of members changes.</summary>
    Change,

    /// <summary>Something has failed, or cannot go on.</summary>
    Trouble,

    /// <summary>The node has taken over slots.</summary>
    Takeover,
}
