using System;
using System.Collections.Generic;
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

/// <summary>A command that takes back writes to a key of a database.</summary>
public readonly record struct RestoringCall(int Database, ReadOnlyMemory<byte> Bytes, ReadOnlyMemory<ArgumentRange> Ranges)
{
    public Arguments Words => new(Bytes.Span, Ranges.Span);

    /// <summary>In place of a record's own, which cannot print spans.</summary>
    public override string ToString() => $"{Bytes.Length} bytes for database {Database}";
}

/// <summary>The commands that take back a write with this reply, in Latin-1. The last of them must run first.</summary>
public delegate IEnumerable<RestoringCall> Inverse(string reply);

/// <summary>The node's data as the writes of a dry run would leave it. The data itself does not change.</summary>
public interface IDataOverlay : IDisposable
{
    /// <summary>The weakest certainty of its replies so far.</summary>
    Certainty Certainty { get; }

    /// <summary>The reply to a command with keys. If that is unknown, it is null, and so are later ones for the keys it writes.</summary>
    byte[]? Run(CommandRow row, in Arguments call, int database, bool isResp3);

    /// <summary>The memory of a key in the node's own data. Its name is in Latin-1.</summary>
    long BytesOf(int database, string key);

    /// <summary>The command that makes a key of the node's own data as it is now; null if there is none.</summary>
    RestoringCall? CallToRestore(int database, string key);

    /// <summary>What takes back the next write to a key of the node's own data; null if it is small, or must be saved whole.</summary>
    Inverse? InverseOf(CommandRow row, in Arguments call, int database, string key);
}
