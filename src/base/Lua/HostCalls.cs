// Finds all calls of the host in a chunk without running it. That is possible if ChunkValues can follow every use of the host's library,
// its functions and its list. Any other use of them ends the search without a result, as does any global that is not known to be
// harmless: _G and loadstring lead to all others. The globals must be read-only.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Lua.Syntax;

namespace Hexad.Lua;

/// <summary>The globals with the host's library, its functions to look for, the global with a list, and the harmless globals.</summary>
public sealed record HostNames(string[] Libraries, string[] Functions, string List, string[] Harmless)
{
    /// <summary>The function of the library that registers a callback, whose first argument is then the list.</summary>
    public string Register { get; init; } = "";
}

/// <summary>An argument of a call in the source.</summary>
/// <param name="IsElement">Whether it is always an element of the list, or else nil or false.</param>
/// <param name="Constant">The string or number that it always is; otherwise nil.</param>
public readonly record struct HostArgument(bool IsElement, Value Constant);

/// <summary>A call in the source. If it is open, its last argument stands for any number of values.</summary>
public sealed record HostCall(HostArgument[] Arguments, bool IsOpen);

/// <summary>The calls of the host that a chunk and its callbacks can make.</summary>
public sealed class HostCalls
{
    private readonly ChunkTree _tree;
    private readonly ChunkValues _values;
    private readonly ILookup<FunctionNode, ChunkNode> _nodes;

    private HostCalls(ChunkTree tree, ChunkValues values) =>
        (_tree, _values, _nodes) = (tree, values, tree.Nodes.ToLookup(static node => node.Function));

    /// <summary>Null if the source does not show the calls, or has a syntax error.</summary>
    public static HostCalls? Find(ReadOnlySpan<byte> source, HostNames names)
    {
        try
        {
            var tree = new ChunkTree(new Parser(new LuaState(0), source.ToArray(), "").ParseChunk());
            return ChunkValues.Of(tree, names) is { } values ? new HostCalls(tree, values) : null;
        }
        catch (LuaException)
        {
            // The compiler reports it when the chunk is loaded.
            return null;
        }
    }

    /// <summary>All calls that a run of the chunk can make.</summary>
    public List<HostCall> OfChunk() => From([_tree.Chunk]);

    /// <summary>All calls that a run of a registered function can make; null if the source does not show that function.</summary>
    public List<HostCall>? OfCallback(string name) =>
        _values.Callbacks.Where(each => each.Name == name).Select(static each => each.Function).ToList() is { Count: > 0 } functions
            ? From(functions)
            : null;

    // Any function may call one that has escaped.
    private List<HostCall> From(List<FunctionNode> roots)
    {
        List<HostCall> calls = [];
        HashSet<FunctionNode> reached = [.. roots, .. _values.Escaped];
        for (var open = new Stack<FunctionNode>(reached); open.TryPop(out FunctionNode? function);)
        {
            foreach ((Expression expression, _, _) in _nodes[function])
            {
                if (_values[expression].Function is { } used && reached.Add(used)) open.Push(used);
                if (expression is CallExpression call && _values[call.Callee].Kind == Known.HostFunction) calls.Add(Describe(call));
            }
        }

        return calls;
    }

    private HostCall Describe(CallExpression call) => new(
        [.. call.Arguments.Select(each => new HostArgument(_values[each].Kind is Known.Element or Known.Nothing, _values[each].Constant))],
        IsOpen: call.Arguments is [.., CallExpression or VariadicExpression]);
}
