using System;
using Hexad.Serving;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>A copy of the keys that a debugged script uses, whose changes are dropped.</summary>
public interface IDataCopy : IDisposable
{
    /// <summary>A session that works on the copy.</summary>
    Session Session { get; }

    /// <summary>Copies the keys of a call, unless that has been done.</summary>
    void Get(in Arguments call, int database);

    /// <summary>Runs the calls of that session.</summary>
    ServingModule Serving { get; }

    /// <summary>The queue for their replies.</summary>
    OutputQueue Output { get; }
}
