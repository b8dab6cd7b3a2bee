using Hexad.Storage;

namespace Hexad.Migration;

/// <summary>The migrations of keys and, in cluster mode, of slots, as far as they concern a save or a reload.</summary>
public sealed class OpenMigrations(KeyMigrations keys, SlotMigrations? slots) : IOpenMigrations
{
    /// <inheritdoc/>
    public bool IsStoringImport => slots is { Storage.IsPending: true };

    /// <inheritdoc/>
    public void FailExport(string reason)
    {
        keys.FailLargeValues(reason);
        slots?.Export?.Fail(reason);
    }

    /// <inheritdoc/>
    public bool TryStartAgain() => slots?.TryStartAgain() ?? true;
}
