using System;
using System.Collections.Generic;
using Hexad.Core;

namespace Hexad.Search.Aggregation;

/// <summary>The FILTER of FT.CREATE. A document for which the expression fails is not indexed.</summary>
public sealed class DocumentFilter
{
    private readonly List<Column> _columns = [];
    private readonly AggregateMemory _memory = new();
    private readonly Expression _expression;

    private DocumentFilter(IndexDefinition definition, out string? error)
    {
        var parser = new ExpressionParser(LosslessUtf8.GetBytes(definition.Filter ?? "1"), name =>
        {
            FieldDefinition? field = definition.IndexOf(name) is >= 0 and int position ? definition.Fields[position] : null;
            ColumnKind kind = field?.Type == FieldType.Numeric ? ColumnKind.Number : ColumnKind.Content;
            var column = new Column(name == PlanBuilder.KeyName ? ColumnKind.Key : kind, field?.Path ?? name);
            if (!_columns.Contains(column)) _columns.Add(column);
            return _columns.IndexOf(column);
        })
        { AllowsMissing = true };
        _expression = parser.Parse();
        error = parser.Error;
    }

    public static string? Parse(IndexDefinition definition, out DocumentFilter? filter)
    {
        var parsed = new DocumentFilter(definition, out string? error);
        filter = error is null ? parsed : null;
        return error;
    }

    /// <summary>The reader has the key open.</summary>
    public bool Accepts(ReadOnlySpan<byte> key, DocumentReader reader)
    {
        using var account = new Account(_memory);
        var row = new Row(account, _columns.Count);
        for (int i = 0; i < _columns.Count; i++)
        {
            Value value = _columns[i].Kind == ColumnKind.Key ? Value.Of(key.ToArray()) : DocumentRow.ContentOf(reader, _columns[i].Path);
            row.Values[i] = _columns[i].Kind == ColumnKind.Number && value.TryNumber(out double number) ? number : value;
        }

        return _expression(row).IsTrue && !row.HasFailed;
    }
}
