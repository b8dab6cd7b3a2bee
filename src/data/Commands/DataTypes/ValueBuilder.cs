using System;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Builds one value of any type from its parts, which may come in different iterations. The value has no key before <see cref="Store"/>
/// (see <see cref="UnfinishedValue"/>). A string of several parts announces its length as <see cref="ValuePart.ItemCount"/>.
/// </summary>
public sealed class ValueBuilder(ValueServices services) : IDisposable
{
    private readonly UnfinishedValue _value = new(services.Databases);
    private readonly LoadState _state = new();
    private byte[]? _shortText;
    private int _textBytes;

    /// <summary>Adds the next part. Returns false if the value is inconsistent (see <see cref="DataType.Fault"/>).</summary>
    public bool TryAdd(Database db, in ValuePart part)
    {
        if (part.IsFirst) Dispose();
        if (part.Type == ObjectType.String)
        {
            AddText(part);
            return true;
        }

        CollectionEdit step = _value.BeginStep(db, part.Type);
        bool isAdded = DataType.Of(part.Type).Load(services, ref step, part with { State = _state });
        _value.EndStep(ref step);
        return isAdded;
    }

    /// <summary>After the last part: puts the value under a key that does not exist.</summary>
    public EntryRef Store(Database db, ReadOnlySpan<byte> key, Lifetime lifetime) =>
        _shortText is null ? _value.Store(db, key, lifetime) : db.SetString(key, _shortText, lifetime);

    /// <summary>Frees a value that has not been stored. The next one can follow.</summary>
    public void Dispose()
    {
        _value.Dispose();
        (_shortText, _textBytes, _state.Loader) = (null, 0, null);
    }

    private void AddText(in ValuePart part)
    {
        if (part.IsFirst && part.IsLast)
        {
            _shortText = part.Bytes.ToArray();
            return;
        }

        if (part.IsFirst) _value.BeginString((int)part.ItemCount);
        part.Bytes.CopyTo(_value.Text[_textBytes..]);
        _textBytes += part.Bytes.Length;
    }
}
