using System.Collections.Generic;
using System.Linq;

namespace Hexad.OneServer;

/// <summary>The copies of an earlier attempt, whose locks have been held since. Only expiration can have changed their keys.</summary>
internal sealed class HeldCopies(List<KeyCopy> copies)
{
    private readonly Dictionary<(int Database, string Name), KeyCopy> _byKey = copies.ToDictionary(static copy => copy.Key.Identity);

    public static HeldCopies None { get; } = new([]);

    public bool Has(CallKey key) => _byKey.Count > 0 && _byKey.ContainsKey(key.Identity);

    /// <summary>The copy of a key whose owner has just reported the same size; otherwise null.</summary>
    public KeyCopy? Find(KeyCopy measured) =>
        Has(measured.Key) && _byKey[measured.Key.Identity] is var held && held.Bytes == measured.Bytes ? held : null;
}
