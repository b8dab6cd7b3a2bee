using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Counts the work of one command on a document, in steps. Work that is linear in the document is only counted. Other work is also
/// <i>charged</i>, and may take about twenty times as long as parsing the document. Steps are not timed, so a call has the same result on
/// every machine.
/// </summary>
internal sealed class PathBudget
{
    /// <summary>Comparing or hashing this many bytes is one step.</summary>
    public const int BytesPerStep = 16;

    /// <summary>A path or a pattern with more parts is no constant beside the document: all of its work is charged.</summary>
    public const int MaxFreeParts = 1000;

    private const long BaseSteps = 100_000, StepsPerValue = 16, StepsPerPart = 8, TextBytesPerStep = 8;

    private JsonPlace _top;
    private long _left;
    private long _parts;
    private bool _isMeasured;

    /// <summary>Whether the call repeats a write of another node or of the log. It has no limit then.</summary>
    public bool IsRepeated { get; private set; }

    public SearchFault Fault { get; private set; }

    /// <summary>All steps so far.</summary>
    public long Steps { get; private set; }

    /// <summary>Whether a replica or a file would come to another result. Writes are repeated by the rules of release 0.3.0.</summary>
    public bool DiffersIfRepeated { get; private set; }

    /// <summary>Whether the paths of the command have more than <see cref="MaxFreeParts"/>.</summary>
    public bool HasLongPaths => _parts > MaxFreeParts;

    public void Begin(in JsonDocument document, bool isRepeated)
    {
        (_top, IsRepeated) = (document.Top, isRepeated);
        (_left, _parts, Steps) = (BaseSteps, 0, 0);
        (_isMeasured, DiffersIfRepeated, Fault) = (false, false, SearchFault.None);
    }

    /// <summary>Counts a path that is about to be followed. The budget grows with it, as with the document.</summary>
    public void Add(JsonPath path)
    {
        long parts = path.Nodes.Count + path.Literals.Count + path.Bytes.Length / BytesPerStep;
        _parts += parts;
        _left += StepsPerPart * parts;
    }

    /// <summary>Counts steps. Returns false after a <see cref="Fault"/>.</summary>
    public bool Take(long steps, bool isCharged)
    {
        Steps += steps;
        if (isCharged && (_left -= steps) < 0) Extend();
        return Fault == SearchFault.None;
    }

    public void NoteDifferenceIfRepeated() => DiffersIfRepeated = true;

    public void Fail(SearchFault fault)
    {
        if (Fault == SearchFault.None) Fault = fault;
    }

    // The document is measured only now, so that a cheap call does not cost by its size.
    private void Extend()
    {
        if (IsRepeated) _left = long.MaxValue;
        else if (!_isMeasured) _left += WorthOf(_top.Value);
        _isMeasured = true;
        if (_left < 0) Fail(SearchFault.TooMuchWork);
    }

    private static long WorthOf(in JsonValue value)
    {
        long steps = StepsPerValue;
        if (!value.IsContainer) return value.Kind == JsonKind.Text ? steps + value.Text.Length / TextBytesPerStep : steps;
        foreach (ref readonly JsonValue item in value.Items) steps += WorthOf(item);
        return steps;
    }
}
