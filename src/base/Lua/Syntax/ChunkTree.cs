using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Lua.Syntax;

/// <summary>An expression, the statement or expression that it is a part of, and the function around it.</summary>
internal readonly record struct ChunkNode(Expression Expression, object Parent, FunctionNode Function);

/// <summary>The statements and expressions of a chunk in flat lists, for passes that need no recursion.</summary>
internal sealed class ChunkTree
{
    private readonly Dictionary<FunctionNode, FunctionNode> _outer = [];

    public ChunkTree(FunctionNode chunk)
    {
        Chunk = chunk;
        var pending = new Stack<(object? Part, object Parent, FunctionNode Function)>();
        foreach (Statement statement in chunk.Body) pending.Push((statement, chunk, chunk));
        while (pending.TryPop(out (object? Part, object Parent, FunctionNode Function) next))
        {
            (object? part, object parent, FunctionNode function) = next;
            if (part is null) continue;
            if (part is Statement statement) Statements.Add((statement, function));
            else Nodes.Add(new ChunkNode((Expression)part, parent, function));
            if (part is FunctionExpression inner) (_outer[inner.Function], function) = (function, inner.Function);
            foreach (object? each in PartsOf(part)) pending.Push((each, part, function));
        }

        Nodes.Reverse();
    }

    public FunctionNode Chunk { get; }

    public List<(Statement Statement, FunctionNode Function)> Statements { get; } = [];

    /// <summary>Each expression comes after its parts.</summary>
    public List<ChunkNode> Nodes { get; } = [];

    /// <summary>The variable that an expression in this function names; null if it is no local or captured one.</summary>
    public Local? VariableOf(Expression expression, FunctionNode function)
    {
        if (expression is not CapturedExpression name) return (expression as LocalExpression)?.Local;
        CapturedVariable captured = function.Captures[name.Index];
        while (captured.Local is null) captured = (function = _outer[function]).Captures[captured.Index];
        return captured.Local;
    }

    private static object?[] PartsOf(object part) => part switch
    {
        LocalStatement declaration => [.. declaration.Values],
        AssignStatement assignment => [.. assignment.Targets, .. assignment.Values],
        LocalFunctionStatement declaration => [declaration.Function],
        CallStatement call => [call.Call],
        BlockStatement block => [.. block.Body],
        WhileStatement loop => [loop.Condition, .. loop.Body],
        RepeatStatement loop => [loop.Condition, .. loop.Body],
        IfStatement choice => [.. choice.Branches.SelectMany(static branch => branch.Body.Append<object?>(branch.Condition))],
        NumericForStatement loop => [loop.Start, loop.Limit, loop.Step, .. loop.Body],
        GenericForStatement loop => [.. loop.Values, .. loop.Body],
        ReturnStatement result => [.. result.Values],
        CallExpression call => [call.Callee, .. call.Arguments],
        IndexExpression index => [index.Table, index.Key],
        UnaryExpression unary => [unary.Operand],
        BinaryExpression binary => [binary.Left, binary.Right],
        ListExpression list => [.. list.Operands],
        SingleExpression single => [single.Inner],
        FunctionExpression function => [.. function.Function.Body],
        TableExpression table => [.. table.Fields.Select(static pair => pair.Key), .. table.Fields.Select(static pair => pair.Value)],
        _ => Leaf(part),
    };

    private static object?[] Leaf(object part)
    {
        Invariant.That(part is BreakStatement or ConstantExpression or LocalExpression or CapturedExpression or GlobalExpression
            or VariadicExpression);
        return [];
    }
}
