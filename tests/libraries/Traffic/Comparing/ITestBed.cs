using System;
using System.Collections.Generic;
using System.Threading.Tasks;

namespace Hexad.Traffic.Comparing;

/// <summary>A cluster at rest and a standalone server, real or simulated. Addresses are HOST:PORT.</summary>
public interface ITestBed
{
    /// <summary>The standalone server.</summary>
    string Reference { get; }

    /// <summary>The primary-port of each node.</summary>
    IReadOnlyList<string> Ports { get; }

    /// <summary>The ordinary port of each node, in the same order.</summary>
    IReadOnlyList<string> Nodes { get; }

    /// <summary>The ordinary port of each primary that has slots.</summary>
    IReadOnlyList<string> Primaries { get; }

    Renames Renames { get; }

    /// <summary>A clock that never jumps.</summary>
    long NowUs { get; }

    /// <summary>Returns the network of a new client. Sending never blocks.</summary>
    ITransport Attach(IClient client);

    /// <summary>Delivers replies until a condition holds; false if it does not in time.</summary>
    Task<bool> Until(Func<bool> holds, long withinUs);
}
