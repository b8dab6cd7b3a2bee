using System.Collections.Generic;
using Hexad.Structures;
using NetTopologySuite.Geometries;
using NetTopologySuite.Operation.RelateNG;

namespace Hexad.Search.Shapes;

/// <summary>
/// A GEOSHAPE field: the bounding box of each document's shape, in 16 bytes. A search passes over all boxes, and reads a shape from its
/// document only if the box does not decide.
/// </summary>
internal sealed class ShapeIndex(SearchIndex index, int position, FieldDefinition field, IndexMemory memory) : FieldIndex
{
    private readonly SparseArray<Box> _boxes = new(memory);
    private readonly bool _isFlat = field.Has(FieldOptions.Flat);

    public override string? Check(FieldValues values)
    {
        if (values.ItemCount > 1) return "GEOSHAPE does not support multiple values";
        if (values.ItemCount == 0) return null;
        var reader = new ShapeReader(values.ItemText(0), _isFlat);
        return reader.Read(checks: true) is null ? $"Error indexing geoshape: {reader.Error}" : null;
    }

    public override void Add(int document, FieldValues values) =>
        _boxes.Reach(document) = ShapeOf(values) is { } shape ? Box.Of(shape) : default;

    public override void Remove(int document) => _boxes.Remove(document);

    public override bool FreeSlice(ref SliceBudget budget) => _boxes.FreeSlice(ref budget);

    public override FieldSearch Search(FieldNode node, DocumentSet? filter) => new ShapeSearch(this, (ShapeNode)node, filter);

    private Geometry? ShapeOf(int document) => ShapeOf(index.ValuesOf(document, position));

    private Geometry? ShapeOf(FieldValues values) =>
        values.ItemCount == 1 ? new ShapeReader(values.ItemText(0), _isFlat).Read(checks: false) : null;

    /// <summary>Rounded outwards, so even that of a point has a width.</summary>
    private readonly record struct Box(float West, float South, float East, float North)
    {
        public bool IsEmpty => West == East;

        public static Box Of(Geometry shape)
        {
            Envelope bounds = shape.EnvelopeInternal;
            return new(float.BitDecrement((float)bounds.MinX), float.BitDecrement((float)bounds.MinY),
                float.BitIncrement((float)bounds.MaxX), float.BitIncrement((float)bounds.MaxY));
        }

        public bool Meets(Box other) => West <= other.East && other.West <= East && South <= other.North && other.South <= North;
    }

    private sealed class ShapeSearch : FieldSearch
    {
        private const int BoxesPerUnit = 64;

        private readonly ShapeIndex _field;
        private readonly ShapeRelation _relation;
        private readonly DocumentSet? _filter;

        // On the sphere, also a turn to the west and to the east.
        private readonly List<(Box Box, Geometry Shape, RelateNG Prepared)> _copies = [];
        private int _next;

        public ShapeSearch(ShapeIndex field, ShapeNode node, DocumentSet? filter)
        {
            (_field, _relation, _filter) = (field, node.Relation, filter);
            foreach (double shift in field._isFlat ? [0] : (double[])[0, -ShapeReader.Turn, ShapeReader.Turn])
            {
                var reader = new ShapeReader(node.Shape, field._isFlat, shift);
                if (reader.Read(checks: shift == 0) is { } shape) _copies.Add((Box.Of(shape), shape, RelateNG.Prepare(shape)));
                else Error = $"Error querying geoshape index: {reader.Error}";
            }
        }

        public override bool Step(ref SliceBudget budget)
        {
            while (Error is null && _next < _field._boxes.End)
            {
                int document = _next++;
                if (!_field._boxes.Get(document).IsEmpty && _filter?.Has(document) != false
                    && Relates(document, ref budget) != (_relation == ShapeRelation.Disjoint) && IsVisible?.Invoke(document) != false)
                {
                    Found.Add((document, 0));
                }

                if (document % BoxesPerUnit == 0) budget.Spend();
                if (budget.IsSpent) return false;
            }

            return true;
        }

        // DISJOINT is asked as INTERSECTS. The predicates are from the side of the query's shape.
        private bool Relates(int document, ref SliceBudget budget)
        {
            foreach ((Box box, Geometry own, RelateNG query) in _copies)
            {
                if (!box.Meets(_field._boxes[document]) || _field.ShapeOf(document) is not { } shape) continue;
                budget.Spend(1 + shape.NumPoints + own.NumPoints / BoxesPerUnit);
                if ((long)shape.NumPoints * own.NumPoints > EdgePairs.Max && EdgePairs.AreTooMany(shape, own))
                {
                    Error = "Error querying geoshape index: too many edges of the shape lie beside those of a document";
                    return false;
                }

                TopologyPredicate predicate = _relation switch
                {
                    ShapeRelation.Within => RelatePredicate.Contains(),
                    ShapeRelation.Contains => RelatePredicate.Within(),
                    _ => RelatePredicate.Intersects(),
                };
                if (query.Evaluate(shape, predicate)) return true;
            }

            return false;
        }
    }
}
