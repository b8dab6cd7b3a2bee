// Finds all calls of the host in a chunk without running it. That is possible if the chunk calls the host only in the form
// library.function('name', …), and neither changes the host's list nor passes it on. Any other use of them ends the search without a
// result, as does any global that is not known to be harmless: _G and loadstring lead to all others. The globals must be read-only.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Lua.Syntax;

namespace Hexad.Lua;

/// <summary>The globals with the host's library, its functions to look for, the global with a list, and the harmless globals.</summary>
public sealed record HostNames(string[] Libraries, string[] Functions, string List, string[] Harmless);

/// <summary>A call in the source: its first argument, and for each argument whether it is always one element of the list.</summary>
public sealed record HostCall(LuaString Name, bool[] IsElement);

/// <summary>The search of a syntax tree for calls of the host.</summary>
public sealed class HostCalls
{
    private readonly HostNames _names;
    private readonly List<(LuaString Name, List<Expression> Arguments)> _calls = [];
    private readonly HashSet<Local> _elements = [], _assigned = [];

    private HostCalls(HostNames names) => _names = names;

    /// <summary>All calls that a chunk can make; null if its source does not show them, or has a syntax error.</summary>
    public static HostCall[]? Find(ReadOnlySpan<byte> source, HostNames names)
    {
        try
        {
            return new HostCalls(names).Search(new Parser(new LuaState(0), source.ToArray(), "").ParseChunk());
        }
        catch (LuaException)
        {
            // The compiler reports it when the chunk is loaded.
            return null;
        }
    }

    private HostCall[]? Search(FunctionNode chunk)
    {
        var pending = new Stack<object?>(chunk.Body);
        while (pending.TryPop(out object? node))
        {
            if (node is null) continue;
            if ((node is Statement statement ? PartsOf(statement) : PartsOf((Expression)node)) is not { } parts) return null;
            foreach (object? part in parts) pending.Push(part);
        }

        _elements.RemoveWhere(local => local.IsCaptured || _assigned.Contains(local));
        return [.. _calls.Select(call => new HostCall(call.Name, [.. call.Arguments.Select(HoldsElement)]))];
    }

    private object?[]? PartsOf(Statement statement) => statement switch
    {
        LocalStatement declaration => NoteDeclaration(declaration),
        AssignStatement assignment => NoteAssignment(assignment),
        LocalFunctionStatement declaration => [declaration.Function],
        CallStatement call => [call.Call],
        BlockStatement block => [.. block.Body],
        WhileStatement loop => [loop.Condition, .. loop.Body],
        RepeatStatement loop => [loop.Condition, .. loop.Body],
        IfStatement choice => [.. choice.Branches.SelectMany(static branch => branch.Body.Append<object?>(branch.Condition))],
        NumericForStatement loop => [loop.Start, loop.Limit, loop.Step, .. loop.Body],
        GenericForStatement loop => [.. loop.Values, .. loop.Body],
        ReturnStatement result => [.. result.Values],
        BreakStatement => [],
        _ => null,
    };

    private object?[]? PartsOf(Expression expression) => expression switch
    {
        ConstantExpression or LocalExpression or CapturedExpression or VariadicExpression => [],
        GlobalExpression variable => _names.Harmless.Contains(variable.Name.ToString()) ? [] : null,
        CallExpression { Method: null } call when LibraryField(call.Callee) is { } name && _names.Functions.Contains(name) =>
            NoteCall(call),
        CallExpression call => [call.Callee, .. call.Arguments],
        IndexExpression index when LibraryField(index) is { } name => _names.Functions.Contains(name) ? null : [],
        IndexExpression index => IsList(index.Table) ? [index.Key] : [index.Table, index.Key],
        UnaryExpression unary => unary.Operator == Operator.Length && IsList(unary.Operand) ? [] : [unary.Operand],
        BinaryExpression binary => [binary.Left, binary.Right],
        ListExpression list => [.. list.Operands],
        SingleExpression single => [single.Inner],
        FunctionExpression function => [.. function.Function.Body],
        TableExpression table => [.. table.Fields.Select(static pair => pair.Key), .. table.Fields.Select(static pair => pair.Value)],
        _ => null,
    };

    private object?[] NoteDeclaration(LocalStatement declaration)
    {
        foreach ((Local local, Expression value) in declaration.Locals.Zip(declaration.Values))
        {
            if (IsElement(value)) _elements.Add(local);
        }

        return [.. declaration.Values];
    }

    private object?[]? NoteAssignment(AssignStatement assignment)
    {
        _assigned.UnionWith(assignment.Targets.OfType<LocalExpression>().Select(static target => target.Local));
        return assignment.Targets.Exists(IsElement) ? null : [.. assignment.Targets, .. assignment.Values];
    }

    private object?[]? NoteCall(CallExpression call)
    {
        if (call.Arguments is not [ConstantExpression { Value.AsString: { } name }, ..]) return null;
        _calls.Add((name, call.Arguments));
        return [.. call.Arguments];
    }

    private string? LibraryField(Expression expression) =>
        expression is IndexExpression { Table: GlobalExpression table, Key: ConstantExpression key }
        && _names.Libraries.Contains(table.Name.ToString()) ? key.Value.AsString?.ToString() : null;

    private bool IsList(Expression expression) => expression is GlobalExpression variable && variable.Name.ToString() == _names.List;

    private bool IsElement(Expression expression) => expression is IndexExpression index && IsList(index.Table);

    private bool HoldsElement(Expression expression) =>
        IsElement(expression) || (expression is LocalExpression variable && _elements.Contains(variable.Local));
}
