using System;
using System.Linq;

namespace Hexad.Histories;

/// <summary>What one operation does with one key, and what its reply says about that key.</summary>
public sealed class Access
{
    private const int PrintedElements = 6;
    private Operation? _operation;

    private Access(Key key, bool isWrite) => (Key, IsWrite) = (key, isWrite);

    public Key Key { get; }

    public bool IsWrite { get; }

    public Operation Operation
    {
        get => _operation ?? throw new InvalidOperationException($"The access to {Key} was not invoked.");
        internal set => _operation = value;
    }

    /// <summary>The id that is written. It is 0 for a counter, and for a delivery without a reply.</summary>
    public long Id { get; set; }

    public long TimeToLiveUs { get; private init; }

    /// <summary>Result: the value of a counter or the number of elements, after the write if it is one.</summary>
    public long? Size { get => field ?? Elements?.Length; set; }

    /// <summary>Result: the ids in a list or set.</summary>
    public long[]? Elements { get; set; }

    /// <summary>Result: the id in a register, before the write if it is one. 0 means that it was empty.</summary>
    public long? Found { get; set; }

    public static Access Read(Key key) => new(key, isWrite: false);

    public static Access Write(Key key, long id = 0, long timeToLiveUs = 0) =>
        new(key, isWrite: true) { Id = id, TimeToLiveUs = timeToLiveUs };

    public override string ToString()
    {
        string action = !IsWrite ? $"read {Key}" : Id == 0 ? $"add to {Key}" : $"write {Id} to {Key}";
        if (TimeToLiveUs > 0) action += $" for {TimeToLiveUs / 1000} ms";
        if (Found is { } found) return $"{action}: found {(found == 0 ? "nothing" : found)}";
        if (Elements is not { } elements) return Size is { } size ? $"{action}: size {size}" : action;
        string omitted = elements.Length > PrintedElements ? $"{elements.Length - PrintedElements} more, " : "";
        return $"{action}: [{omitted}{string.Join(' ', elements.TakeLast(PrintedElements))}]";
    }
}
