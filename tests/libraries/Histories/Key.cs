using System.Collections.Generic;

namespace Hexad.Histories;

/// <summary>What the operations on a key mean. Every key is empty at first. Ids are positive, and unique within a key.</summary>
public enum KeyModel
{
    /// <summary>A write adds one. Results are in <see cref="Access.Size"/>.</summary>
    Counter,

    /// <summary>A write appends its id, and may report the new size. A read reports the size, or all elements in their order.</summary>
    List,

    /// <summary>A list whose reads report the elements in any order.</summary>
    Set,

    /// <summary>A list of what consumers took from a queue: a write learns its id only from the reply.</summary>
    Deliveries,

    /// <summary>A write replaces the value by its id. Reads report the value in <see cref="Access.Found"/>, and writes may.</summary>
    Register,

    /// <summary>A register that is written once, and is empty again after <see cref="Access.TimeToLiveUs"/>.</summary>
    Expiring,
}

/// <summary>The unit that is checked for linearizability: a key of the server, or a field of one.</summary>
public sealed class Key(string name, KeyModel model)
{
    public string Name { get; } = name;

    public KeyModel Model { get; } = model;

    /// <summary>The accesses in the order of their invocation.</summary>
    internal List<Access> Accesses { get; } = [];

    /// <summary>Grows with every invocation and outcome, so that a checker can skip the keys that it has judged.</summary>
    internal long Version { get; set; }

    public override string ToString() => Name;
}
