using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Machines;

namespace Hexad.Fuzz.Targets;

/// <summary>Something that a machine's service reads. An input is a list of texts with bars between them, which mutations keep.</summary>
internal abstract class ServiceTarget : FuzzTarget
{
    private const char Separator = '|';

    public sealed override void Run(ReadOnlySpan<byte> bytes)
    {
        using var sample = new SampleMachine();
        Read(sample, LosslessUtf8.GetString(bytes).Split(Separator));
    }

    protected abstract void Read(SampleMachine sample, string[] texts);

    protected abstract IEnumerable<string[]> Examples(SampleMachine sample);

    protected sealed override IEnumerable<byte[]> OwnSeeds()
    {
        using var sample = new SampleMachine();
        return [.. Examples(sample).Select(static texts => LosslessUtf8.GetBytes(string.Join(Separator, texts)))];
    }

    /// <summary>Runs an action; false if it fails in a way that the service reports to the operator. Anything else is a finding.</summary>
    protected static bool Accepts(Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return false;
        }
    }
}
