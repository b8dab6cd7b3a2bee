// What each expression of a chunk can be, whatever the order of its statements. A variable has the join of all that is assigned to it,
// and a parameter that of all arguments. Each round can only move a variable to the right, so the rounds end:
//
//   Nothing ─▶ one of the kinds in between, such as Element or one certain Function ─▶ Anything
//
// A function escapes if it is used in any way but a call, a variable of its own or a registration. Its parameters are then Anything.
// The host's library, its functions and its list must not escape at all, or the chunk could call the host unseen, or change the list.
using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Lua.Syntax;

/// <summary>The kinds of values that are told apart. Each includes nil and false, which can be neither called nor indexed.</summary>
internal enum Known
{
    Nothing, Constant, Function, Element, Unpack, Pairs, List, Library, HostFunction, Register, Anything,
}

/// <summary>A kind, with the string or number of a constant, or the source of a function.</summary>
internal readonly record struct KnownValue(Known Kind, Value Constant = default, FunctionNode? Function = null)
{
    public static KnownValue Anything => new(Known.Anything);

    public KnownValue Join(KnownValue other) =>
        Kind == Known.Nothing ? other : other.Kind == Known.Nothing || other == this ? this : Anything;
}

/// <summary>Follows the host's library and list through the variables and functions of a chunk.</summary>
internal sealed class ChunkValues
{
    // One for each variable or call in a chain.
    private const int MaxRounds = 32;

    private readonly ChunkTree _tree;
    private readonly HostNames _names;
    private readonly Dictionary<Expression, KnownValue> _values = [];
    private readonly Dictionary<Local, KnownValue> _variables = [];

    // The expressions whose use this round has accounted for.
    private readonly HashSet<Expression> _followed = [];
    private bool _hasChanged, _assignsCapturedKey;

    private ChunkValues(ChunkTree tree, HostNames names) => (_tree, _names) = (tree, names);

    public HashSet<FunctionNode> Escaped { get; } = [];

    public HashSet<(string Name, FunctionNode Function)> Callbacks { get; } = [];

    public KnownValue this[Expression expression] => _values[expression];

    /// <summary>Null if the chunk may reach the host or change the list in a way that its source does not show.</summary>
    public static ChunkValues? Of(ChunkTree tree, HostNames names)
    {
        var values = new ChunkValues(tree, names);
        for (int round = 0; round < MaxRounds; round++)
            if (!values.Advance()) return values.IsClosed() ? values : null;
        return null;
    }

    private bool Advance()
    {
        _hasChanged = false;
        _followed.Clear();
        if (_tree.Chunk.ArgumentTable is { } arguments) Give(arguments, KnownValue.Anything);
        foreach (ChunkNode node in _tree.Nodes) _values[node.Expression] = Evaluate(node);
        foreach ((Statement statement, FunctionNode function) in _tree.Statements) Follow(statement, function);
        foreach (ChunkNode node in _tree.Nodes) Follow(node);
        foreach ((Expression expression, _, _) in _tree.Nodes)
        {
            if (this[expression].Function is not { } function || _followed.Contains(expression) || !Escaped.Add(function)) continue;
            foreach (Local parameter in function.Parameters) Give(parameter, KnownValue.Anything);
        }

        return _hasChanged;
    }

    private bool IsClosed()
    {
        bool capturesKey = false;
        foreach ((Expression expression, _, _) in _tree.Nodes)
        {
            Known kind = this[expression].Kind;
            bool isOfHost = kind is Known.List or Known.Library or Known.HostFunction or Known.Register;
            if (isOfHost && !_followed.Contains(expression)) return false;
            if (expression is GlobalExpression variable && kind == Known.Anything && !_names.Harmless.Contains(variable.Name.ToString()))
                return false;
            capturesKey |= expression is CapturedExpression && kind is Known.List or Known.Element;
        }

        // A variable or a closure that outlives a callback may have the keys of an earlier call.
        return Callbacks.Count == 0 || !(_assignsCapturedKey || (capturesKey && Escaped.Count > 0));
    }

    private KnownValue Evaluate(ChunkNode node) => node.Expression switch
    {
        ConstantExpression { Value.IsTruthy: false } => default,
        ConstantExpression constant => new KnownValue(Known.Constant, constant.Value),
        LocalExpression or CapturedExpression => _variables.GetValueOrDefault(_tree.VariableOf(node.Expression, node.Function)!),
        GlobalExpression variable => new KnownValue(KindOfGlobal(variable.Name.ToString())),
        FunctionExpression function => new KnownValue(Known.Function, Function: function.Function),
        IndexExpression index => new KnownValue(KindOfField(index)),
        CallExpression call => new KnownValue(KindOfResults(call)),
        SingleExpression single => PlainOf(single.Inner),
        ListExpression { Operator: Operator.And } list => PlainOf(list.Operands[^1]),
        ListExpression { Operator: Operator.Or } list => list.Operands.Select(PlainOf).Aggregate(static (a, b) => a.Join(b)),
        _ => KnownValue.Anything,
    };

    // The other kinds escape in an operator.
    private KnownValue PlainOf(Expression operand) =>
        this[operand].Kind is Known.Nothing or Known.Constant or Known.Element ? this[operand] : KnownValue.Anything;

    private Known KindOfGlobal(string name) => name == _names.List ? Known.List
        : _names.Libraries.Contains(name) ? Known.Library
        : name == "unpack" ? Known.Unpack
        : name is "pairs" or "ipairs" ? Known.Pairs : Known.Anything;

    private Known KindOfField(IndexExpression index) => (this[index.Table].Kind, FieldOf(index)) switch
    {
        (Known.Nothing, _) => Known.Nothing,
        (Known.List, _) => Known.Element,
        (Known.Library, { } name) when _names.Functions.Contains(name) => Known.HostFunction,
        (Known.Library, { } name) when name == _names.Register => Known.Register,
        _ => Known.Anything,
    };

    // It holds for each of the results.
    private Known KindOfResults(CallExpression call) => (this[call.Callee].Kind, call) switch
    {
        (Known.Nothing, _) => Known.Nothing,
        (Known.Unpack, { Method: null, Arguments: [var list, ..] }) when this[list].Kind == Known.Nothing => Known.Nothing,
        (Known.Unpack, { Method: null, Arguments: [var list, ..] }) when this[list].Kind == Known.List => Known.Element,
        _ => Known.Anything,
    };

    private static string? FieldOf(IndexExpression index) => TextOf(index.Key);

    private static string? TextOf(Expression? expression) => (expression as ConstantExpression)?.Value.AsString?.ToString();

    private void Follow(Statement statement, FunctionNode function)
    {
        switch (statement)
        {
            case LocalStatement declaration:
                for (int i = 0; i < declaration.Locals.Count; i++) Assign(declaration.Locals[i], declaration.Values, i);
                break;
            case LocalFunctionStatement declaration:
                Assign(declaration.Local, [declaration.Function], 0);
                break;
            case AssignStatement assignment:
                Follow(assignment, function);
                break;
            case NumericForStatement loop:
                Give(loop.Variable, KnownValue.Anything);
                break;
            case GenericForStatement loop:
                Follow(loop);
                break;
        }
    }

    private void Follow(AssignStatement assignment, FunctionNode function)
    {
        for (int i = 0; i < assignment.Targets.Count; i++)
        {
            Expression target = assignment.Targets[i];
            if (_tree.VariableOf(target, function) is not { } variable) continue;
            // A function in a captured variable may outlive the call that has made it.
            if (target is CapturedExpression && i < assignment.Values.Count && this[assignment.Values[i]].Function is not null)
                Give(variable, KnownValue.Anything);
            Assign(variable, assignment.Values, i);
            _followed.Add(target);
            _assignsCapturedKey |= target is CapturedExpression && this[target].Kind is Known.List or Known.Element;
        }
    }

    private void Follow(GenericForStatement loop)
    {
        Known second = Known.Anything;
        if (loop.Values is [CallExpression { Method: null, Arguments: [var table] } call]
            && this[call.Callee].Kind is Known.Pairs or Known.Nothing && this[table].Kind is Known.List or Known.Nothing)
        {
            second = Known.Element;
            _followed.Add(table);
        }

        for (int i = 0; i < loop.Variables.Count; i++) Give(loop.Variables[i], new KnownValue(i == 1 ? second : Known.Anything));
    }

    private void Follow(ChunkNode node)
    {
        switch (node.Expression)
        {
            case IndexExpression index when node.Parent is not AssignStatement assignment || !assignment.Targets.Contains(index):
                if (this[index.Table].Kind == Known.List || FieldOf(index) is not null) _followed.Add(index.Table);
                break;
            case FunctionExpression { Function.ArgumentTable: { } arguments }:
                Give(arguments, KnownValue.Anything);
                break;
            case UnaryExpression { Operator: Operator.Length } length:
                _followed.Add(length.Operand);
                break;
            case CallExpression { Method: null } call:
                Follow(call);
                break;
        }
    }

    private void Follow(CallExpression call)
    {
        KnownValue callee = this[call.Callee];
        _followed.Add(call.Callee);
        for (int i = 0; i < callee.Function?.Parameters.Count; i++) Assign(callee.Function.Parameters[i], call.Arguments, i);
        if (callee.Kind == Known.Unpack && call.Arguments is [var list, ..]) _followed.Add(list);
        if (callee.Kind != Known.Register) return;
        if (call.Arguments is [var name, var callback]) Register(name, callback);
        else if (call.Arguments is [TableExpression named]) Register(OnlyField(named, "function_name"), OnlyField(named, "callback"));
    }

    // The host ignores the case of the names.
    private static Expression? OnlyField(TableExpression table, string name) =>
        table.Fields.FindAll(each => TextOf(each.Key)?.Equals(name, StringComparison.OrdinalIgnoreCase) != false) is [var only]
            ? only.Value
            : null;

    private void Register(Expression? name, Expression? callback)
    {
        if (TextOf(name) is not { } text || callback is null || this[callback].Function is not { } function) return;
        _followed.Add(callback);
        Callbacks.Add((text, function));
        for (int i = 0; i < function.Parameters.Count; i++)
            Give(function.Parameters[i], new KnownValue(i == 0 ? Known.List : Known.Anything));
    }

    private void Assign(Local variable, List<Expression> values, int position)
    {
        if (position < values.Count)
        {
            Give(variable, this[values[position]]);
            if (_variables.GetValueOrDefault(variable) == this[values[position]]) _followed.Add(values[position]);
        }
        else if (values is [.., (CallExpression or VariadicExpression) and var several]) Give(variable, this[several]);
    }

    private void Give(Local variable, KnownValue value)
    {
        KnownValue before = _variables.GetValueOrDefault(variable), after = before.Join(value);
        _variables[variable] = after;
        _hasChanged |= after != before;
    }
}
