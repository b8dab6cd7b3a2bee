using System;
using Hexad.Core;
using Hexad.Persistence.Aof;

namespace Hexad.Storage;

/// <summary>Prepares the file to which the writer switches next. The present one is continued meanwhile, and after a failure.</summary>
internal sealed class NextIncrement(AofFiles files, AofWriter writer)
{
    private AofFile? _preparing;

    public bool IsPreparing => _preparing is not null;

    /// <summary>Reports the file when the writer may switch to it, or with the reason why it is unusable.</summary>
    public void Prepare(bool needsSpace, Action<AofFile, string?> then)
    {
        Invariant.That(!IsPreparing);
        AofFile next = _preparing = files.NextIncrement;
        files.Create(next, fault =>
        {
            if (fault is null && needsSpace && ReferenceEquals(_preparing, next)) files.Reserve(next, Prepared);
            else Prepared(fault);
        });

        void Prepared(string? fault) => writer.AfterBackgroundSync(() =>
        {
            if (!ReferenceEquals(_preparing, next)) return;
            _preparing = null;
            then(next, fault);
        });
    }

    /// <summary>Nothing is reported then. The next preparation takes the same empty file.</summary>
    public void Cancel() => _preparing = null;
}
