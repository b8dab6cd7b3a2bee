using System;
using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>How surely the real run gets the same result as a dry run. The weakest comes last.</summary>
public enum Certainty
{
    Exact,

    /// <summary>It holds if the real run has the same time.</summary>
    AtThisTime,

    /// <summary>It holds if the real run also has the same results of <c>math.random</c>.</summary>
    WithTheseNumbers,

    /// <summary>It is one of several possible results, as for SPOP.</summary>
    Possible,
}

/// <summary>The node's data as the writes of a dry run would leave it. The data itself does not change.</summary>
public interface IDataOverlay : IDisposable
{
    /// <summary>The weakest certainty of its replies so far.</summary>
    Certainty Certainty { get; }

    /// <summary>The reply to a command with keys. If that is unknown, it is null, and so are later ones for the keys it writes.</summary>
    byte[]? Run(CommandRow row, in Arguments call, int database, bool isResp3);
}
