using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// The FILTER of VSIM: an expression over the fields of an element's attributes; see <see cref="FilterParser"/>. An element passes if it
/// has every field that the expression names, and the result is true. The attributes are read once for each test. The object is used
/// again for the next expression, and then allocates nothing.
/// </summary>
internal sealed class AttributeFilter : IElementFilter
{
    public const int MaxTokens = 4096;

    // In the units of VectorSearch.WorkPerSlice.
    private const int ByteCost = 16;
    private const int StepCost = 64;

    private readonly FilterValues _values = new();
    private readonly List<FilterStep> _steps = [];
    private readonly List<FilterOperation> _waiting = [];
    private readonly List<Field> _fields = [];
    private FilterValue[] _stack = [];
    private int _constantBytes;
    private int _constantItems;

    private record struct Field(FilterValue Name, FilterValue Value, bool IsRead);

    public bool IsLarge => _values.IsLarge;

    /// <summary>Whether the last expression was refused for having more than <see cref="MaxTokens"/> tokens.</summary>
    public bool IsTooLong { get; private set; }

    /// <summary>Sets the expression. If it is invalid, returns false and the part of it that begins at the error.</summary>
    public bool TryCompile(ReadOnlySpan<byte> expression, out ReadOnlySpan<byte> rest)
    {
        _values.Truncate(0, 0);
        _steps.Clear();
        _waiting.Clear();
        _fields.Clear();
        var parser = new FilterParser(expression, _values, _steps, _waiting);
        bool isValid = parser.TryParse(MaxTokens);
        rest = parser.Rest;
        IsTooLong = parser.TokenCount > MaxTokens;
        if (!isValid) return false;
        (_constantBytes, _constantItems) = (_values.Bytes.Count, _values.Items.Count);
        if (_stack.Length < _steps.Count) _stack = new FilterValue[_steps.Count];

        // From here on, the value of a field's step has the index of the field.
        foreach (ref FilterStep step in CollectionsMarshal.AsSpan(_steps))
        {
            if (step.Operation != FilterOperation.Field) continue;
            int index = IndexOfField(_values.TextOf(step.Value));
            if (index < 0) _fields.Add(new Field(step.Value, default, false));
            step = step with { Value = step.Value with { Start = index < 0 ? _fields.Count - 1 : index } };
        }

        return true;
    }

    /// <inheritdoc/>
    public bool Accepts(VectorSet set, int slot, ref long work) =>
        set.AttributesOf(slot) is { IsEmpty: false } attributes && Accepts(attributes, ref work);

    /// <summary>Whether attributes, which are not empty, pass. Subtracts the cost from <paramref name="work"/>.</summary>
    public bool Accepts(ReadOnlySpan<byte> attributes, ref long work)
    {
        work -= (long)attributes.Length * (ByteCost + _fields.Count) + _steps.Count * StepCost;
        if (!TryReadFields(attributes)) return false;
        int depth = 0;
        foreach (FilterStep step in CollectionsMarshal.AsSpan(_steps))
        {
            if (step.Operation == FilterOperation.Constant) _stack[depth++] = step.Value;
            else if (step.Operation == FilterOperation.Field) _stack[depth++] = _fields[step.Value.Start].Value;
            else if (step.Operation == FilterOperation.Not) _stack[depth - 1] = FilterValue.Of(!_stack[depth - 1].IsTrue);
            else _stack[--depth - 1] = Apply(step.Operation, _stack[depth - 1], _stack[depth], ref work);
        }

        return _stack[0].IsTrue;
    }

    private bool TryReadFields(ReadOnlySpan<byte> attributes)
    {
        Span<Field> fields = CollectionsMarshal.AsSpan(_fields);
        if (fields.IsEmpty) return true;
        foreach (ref Field field in fields) field.IsRead = false;
        _values.Truncate(_constantBytes, _constantItems);
        var reader = new AttributeReader(attributes, _values);
        int missing = fields.Length;
        for (bool hasMore = reader.TryBegin(); hasMore && reader.TryName(out ReadOnlySpan<byte> name); hasMore = reader.TryComma())
        {
            int index = IndexOfField(name);
            if (index < 0 || fields[index].IsRead)
            {
                if (!reader.TrySkipValue()) return false;
                continue;
            }

            if (!reader.TryValue(out FilterValue value)) return false;
            fields[index] = fields[index] with { Value = value, IsRead = true };
            if (--missing == 0) return true;
        }

        return false;
    }

    private int IndexOfField(ReadOnlySpan<byte> name)
    {
        for (int i = 0; i < _fields.Count; i++)
            if (_fields[i].Name.Length == name.Length && _values.TextOf(_fields[i].Name).SequenceEqual(name)) return i;
        return -1;
    }

    private FilterValue Apply(FilterOperation operation, FilterValue a, FilterValue b, ref long work)
    {
        work -= (long)b.Length * (b.Kind == FilterKind.List ? StepCost : 1);
        return operation switch
        {
            FilterOperation.And => FilterValue.Of(a.IsTrue && b.IsTrue),
            FilterOperation.Or => FilterValue.Of(a.IsTrue || b.IsTrue),
            FilterOperation.Equal => FilterValue.Of(_values.AreEqual(a, b)),
            FilterOperation.NotEqual => FilterValue.Of(!_values.AreEqual(a, b)),
            FilterOperation.In => FilterValue.Of(_values.IsIn(a, b)),
            _ => Compute(operation, _values.NumberOf(a), _values.NumberOf(b)),
        };
    }

    private static FilterValue Compute(FilterOperation operation, double a, double b) => operation switch
    {
        FilterOperation.Power => FilterValue.Of(Math.Pow(a, b)),
        FilterOperation.Multiply => FilterValue.Of(a * b),
        FilterOperation.Divide => FilterValue.Of(a / b),
        FilterOperation.Remainder => FilterValue.Of(a % b),
        FilterOperation.Add => FilterValue.Of(a + b),
        FilterOperation.Subtract => FilterValue.Of(a - b),
        FilterOperation.Less => FilterValue.Of(a < b),
        FilterOperation.LessOrEqual => FilterValue.Of(a <= b),
        FilterOperation.Greater => FilterValue.Of(a > b),
        FilterOperation.GreaterOrEqual => FilterValue.Of(a >= b),
        _ => throw new ArgumentOutOfRangeException(nameof(operation)),
    };
}
