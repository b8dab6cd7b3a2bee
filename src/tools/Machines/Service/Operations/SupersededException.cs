using System;

namespace Hexad.Machines;

/// <summary>The work of an operation has found that nothing is left for it to finish or undo, as after a later command.</summary>
internal sealed class SupersededException(string message) : Exception(message)
{
    /// <summary>Runs work. After this exception its verb fails, and <c>hexad status</c> does not.</summary>
    public static int Handle(OperationContext context, Func<int> work)
    {
        try
        {
            return work();
        }
        catch (SupersededException e)
        {
            context.Store(stage: "");
            throw new MachineException(e.Message);
        }
    }
}
