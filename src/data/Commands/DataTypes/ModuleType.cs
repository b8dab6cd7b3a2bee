// The data types that Redis keeps in modules. All have the same type byte in RDB files, and differ in their names:
//
//   save    structure.CopyPage ─▶ tagged items (ModuleWriter) ─▶ RdbModuleCodec ─▶ file
//   load    file ─▶ RdbModuleCodec ─▶ tagged items ─▶ ModuleLoader.Take ─▶ structure
using System;
using System.Buffers.Binary;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Builds one value from its items, which nobody has checked. It runs within edits: one for each part of the value.</summary>
public abstract class ModuleLoader
{
    private GrowableBuffer? _gathered;
    private bool _isInString;

    /// <summary>Creates the root. It must be possible to free and to defragment the value at every stage.</summary>
    public abstract nint Create();

    /// <summary>
    /// Takes the next number or whole string. Returns false if the value is damaged. Blocks may move between two calls.
    /// </summary>
    public abstract bool Take(nint root, in ModuleItem item);

    /// <summary>A long string of this length follows in pieces. Returns false if the value is damaged.</summary>
    public virtual bool BeginString(nint root, int length) => true;

    /// <summary>
    /// Takes the next piece of a long string. By default the string is put together and goes to <see cref="Take"/>, which is right for a
    /// single element. A string that grows with the value must be stored piece by piece.
    /// </summary>
    public virtual bool TakePiece(nint root, ReadOnlySpan<byte> piece, bool isLast)
    {
        (_gathered ??= new GrowableBuffer()).Append(piece);
        if (!isLast) return true;
        using GrowableBuffer whole = _gathered;
        return Take(root, new ModuleItem(ModuleTag.String, 0, whole.Written));
    }

    /// <summary>There are no more items. Returns false if the value is incomplete or inconsistent.</summary>
    [System.Diagnostics.CodeAnalysis.SuppressMessage("Naming", "CA1716", Justification = "No other language implements it.")]
    public abstract bool End(nint root);

    internal bool TakeAny(nint root, in ModuleItem item)
    {
        bool isPiece = _isInString;
        _isInString = item.Tag is ModuleTag.Length or ModuleTag.Fragment;
        if (isPiece) return TakePiece(root, item.Bytes, isLast: !_isInString);
        return _isInString ? BeginString(root, (int)item.Signed) : Take(root, item);
    }
}

/// <summary>A data type whose values are saved as those of a module.</summary>
/// <param name="type">Its number in entries.</param>
/// <param name="name">Its name for TYPE and in files: nine letters, digits, '-' or '_'.</param>
/// <param name="version">The version of the encoding that is written.</param>
public abstract class ModuleType(ObjectType type, string name, int version) : DataType(type, name)
{
    private const int NumberOfModuleValues = 5;

    /// <summary>The name and the version, as files have them.</summary>
    public ModuleId Id { get; } = ModuleId.Of(name, version);

    /// <inheritdoc/>
    public override EventClass Events => EventClass.Module;

    /// <inheritdoc/>
    public override Acl Category => Acl.None;

    /// <inheritdoc/>
    public override string Fault => $"The value of type {Id.Name} is incomplete, inconsistent or beyond a limit.";

    /// <inheritdoc/>
    public abstract override string Feature { get; }

    /// <inheritdoc/>
    public override int OldestRedis => 8_00_00;

    /// <inheritdoc/>
    public override int DigestNumber => NumberOfModuleValues;

    /// <summary>Whether the first saved item is the key, which the structure does not have. In a payload it is empty.</summary>
    public virtual bool BeginsWithKey => false;

    /// <summary>Whether values in this version of the encoding can be loaded.</summary>
    public virtual bool Reads(int version) => version == Id.Version;

    /// <summary>A loader for one value in a version that <see cref="Reads"/> accepts.</summary>
    public abstract ModuleLoader NewLoader(ValueServices services, int version);

    /// <inheritdoc/>
    public sealed override bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part)
    {
        var items = new ModuleReader(part.Bytes);
        if (part.IsFirst) part.State.Loader = NewLoader(services, (int)items.Next().Signed);
        var loader = (ModuleLoader)part.State.Loader!;
        if (part.IsFirst) edit.Become(ObjectEncoding.Native, loader.Create());
        bool isGood = true;
        while (isGood && !items.IsAtEnd) isGood = loader.TakeAny(edit.Root, items.Next());
        if (!isGood || part.IsLast) part.State.Loader = null;
        return isGood && (!part.IsLast || loader.End(edit.Root));
    }

    /// <summary>Adds all items in their order.</summary>
    public override void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        for (var items = new ModuleReader(part); !items.IsAtEnd;)
        {
            ModuleItem item = items.Next();
            BinaryPrimitives.WriteInt64LittleEndian(number, item.Signed);
            digest.Mix(item.Tag is ModuleTag.String or ModuleTag.Fragment ? item.Bytes : number);
        }
    }

    internal sealed override RdbCodec NewCodec() => new RdbModuleCodec(this);
}
