using Hexad.Persistence.Rdb;

namespace Hexad.Backup;

/// <summary>Passes a transfer on without the values whose types the target cannot hold.</summary>
internal sealed class HeldValues(ITransferTarget target, TargetSoftware software) : ITransferTarget
{
    private bool _isHeld;

    /// <summary>The number of keys that have been passed on.</summary>
    public long KeyCount { get; private set; }

    public void Put(SplitKey key, PayloadPart part)
    {
        if (part.IsFirst) _isHeld = ValueNeed.Of(part.Bytes, part.RdbVersion) is not { } need || software.Meets(need);
        if (!_isHeld) return;
        target.Put(key, part);
        if (part.IsLast) KeyCount++;
    }

    public void AddLibrary(byte[] code) => target.AddLibrary(code);

    public void AddDefinition(byte[][] command) => target.AddDefinition(command);

    public void Flush() => target.Flush();
}
