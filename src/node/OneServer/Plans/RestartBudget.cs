using Hexad.Scripting;

namespace Hexad.OneServer;

/// <summary>Ends a script that starts again for keys which it lacks, if that takes too much work or gets it no further.</summary>
internal sealed class RestartBudget
{
    private const int MaxSetbacks = 256;

    private readonly RestartWork _work = new();
    private int _reached = -1, _setbackCount;

    /// <summary>Counts a run that has copied these keys, and lacked another. Returns the error if no further run may follow.</summary>
    public string? Spend(CopiedKeys keys, long copiedBytes, long maxBytesOfRun, byte[] missingKey)
    {
        int reached = keys.UsedAdditionCount;
        if (reached <= _reached) _setbackCount++;
        _reached = reached;
        _work.AddRun(keys.Locked.Count, copiedBytes);
        if (_work.IsExcessive(reached, maxBytesOfRun)) return CopyErrors.TooMuchWork(missingKey);
        return _setbackCount >= MaxSetbacks ? CopyErrors.KeysKeepChanging : null;
    }
}
