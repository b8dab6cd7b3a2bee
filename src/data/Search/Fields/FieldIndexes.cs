using System;

namespace Hexad.Search;

/// <summary>The index for each type of field.</summary>
internal static class FieldIndexes
{
    /// <summary>Null for TEXT fields, which share one <see cref="TextIndex"/>. The memory is the field's own account.</summary>
    public static FieldIndex? Create(SearchIndex index, int position, FieldDefinition field, IndexMemory memory) => field.Type switch
    {
        FieldType.Numeric => new NumericIndex(memory, field),
        _ when field.Has(FieldOptions.NoIndex) => null,
        FieldType.Tag => new TagIndex(index, memory, field),
        FieldType.GeoShape => new Shapes.ShapeIndex(index, position, field, memory),
        FieldType.Geo => new GeoIndex(memory, field),
        FieldType.Vector => new Vectors.VectorField(index, position, field.Vector!, memory),
        _ => null,
    };
}
