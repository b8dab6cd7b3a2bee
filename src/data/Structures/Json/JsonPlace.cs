using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Where a value is in its document. It stays valid while this value and those in it change, and until an array or object around it does:
/// so a command that changes many values begins with the deepest.
/// </summary>
public readonly unsafe struct JsonPlace
{
    internal readonly JsonValue* Slot;

    /// <summary>The block that has the slot.</summary>
    internal readonly nint Block;

    internal JsonPlace(JsonValue* slot, nint block, int depth)
    {
        Slot = slot;
        Block = block;
        Depth = depth;
    }

    /// <summary>The number of arrays and objects around it.</summary>
    public int Depth { get; }

    public ref readonly JsonValue Value => ref *Slot;

    /// <summary>Identifies the place.</summary>
    public nint Id => (nint)Slot;

    /// <summary>The place of an element of this array, or of the value of a member of this object.</summary>
    public JsonPlace Child(int position)
    {
        Invariant.That(Slot->IsContainer && (uint)position < (uint)Slot->Count);
        return new(Slot->IsMap ? Slot->First + 2 * position + 1 : Slot->First + position, (nint)Slot->Container, Depth + 1);
    }
}
