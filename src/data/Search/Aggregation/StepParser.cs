using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Search.Aggregation;

/// <summary>SORTBY and LIMIT.</summary>
internal sealed class Arrangement
{
    public List<(string Name, bool IsDescending)> Keys { get; } = [];

    public int Offset { get; set; }

    public int? Count { get; set; }
}

internal sealed record ReducerCall(string Function, List<byte[]> Arguments, string Name);

/// <summary>WITHCURSOR. Without MAXIDLE, the option of the node applies.</summary>
public sealed record CursorOptions(int Count, int MaxIdleMs);

/// <summary>Reads the steps. Their names are resolved afterwards, since the query yields some, and needs later arguments.</summary>
internal sealed class StepParser(ArgumentCursor cursor)
{
    private const int DefaultCursorRows = 1000;

    private readonly List<Action<PlanBuilder>> _steps = [];
    private Arrangement? _arrangement;

    public bool Loads { get; private set; }

    /// <summary>Whether there is a SORTBY or a LIMIT after the last GROUPBY.</summary>
    public bool IsLimited => _arrangement is not null;

    public CursorOptions? Cursor { get; private set; }

    public static string PropertyOf(string argument) => argument.StartsWith('@') ? argument[1..] : argument;

    public bool TryTake()
    {
        if (cursor.Accept("LOAD")) Load();
        else if (cursor.Accept("APPLY")) Apply(cursor.Bytes("APPLY/FILTER"));
        else if (cursor.Accept("FILTER")) Filter(cursor.Bytes("APPLY/FILTER"));
        else if (cursor.Accept("GROUPBY")) Group();
        else if (cursor.Accept("SORTBY")) Sort();
        else if (cursor.Accept("LIMIT")) Limit();
        else if (cursor.Accept("WITHCURSOR")) WithCursor();
        else return false;
        if (_steps.Count > AggregateLimits.Steps) cursor.Fail($"ERR an aggregation may have at most {AggregateLimits.Steps} steps");
        return true;
    }

    public void AddTo(PlanBuilder plan)
    {
        foreach (Action<PlanBuilder> step in _steps.TakeWhile(_ => cursor.Error is null)) step(plan);
    }

    private void Load()
    {
        Loads = true;
        if (cursor.Accept("*"))
        {
            _steps.Add(static plan => plan.LoadAll());
            return;
        }

        var fields = new ArgumentCursor(cursor.Counted("LOAD", 3 * AggregateLimits.Properties));
        List<(string Path, string Name)> loads = [];
        while (fields.HasMore)
        {
            string path = PropertyOf(fields.Text("LOAD"));
            loads.Add((path, fields.Accept("AS") ? fields.Text("AS") : path));
        }

        cursor.Fail(fields.Error);
        _steps.Add(plan => loads.ForEach(load => plan.Load(load.Path, load.Name)));
    }

    private void Apply(byte[] expression)
    {
        string name = cursor.Accept("AS") ? cursor.Text("AS") : LosslessUtf8.GetString(expression);
        _steps.Add(plan => plan.Apply(expression, name));
    }

    private void Filter(byte[] expression) => _steps.Add(plan => plan.Apply(expression, null));

    private void Group()
    {
        List<string> keys = cursor.CountedTexts("GROUPBY");
        if (keys.Find(static key => !key.StartsWith('@')) is { } bare && ArgumentCursor.Shown(bare) is var shown)
            cursor.Fail($"Bad arguments for GROUPBY: Unknown property `{shown}`. Did you mean `@{shown}`?");
        List<ReducerCall> reducers = [];
        while (cursor.Accept("REDUCE"))
        {
            string function = cursor.Text("REDUCE");
            List<byte[]> arguments = cursor.Counted(ArgumentCursor.Shown(function), SearchLimits.ListItems);
            string operands = string.Join(',', arguments.Select(static argument => LosslessUtf8.GetString(argument).TrimStart('@')));
            string name = cursor.Accept("AS") ? cursor.Text("AS") : $"__generated_alias{function}{operands}".ToLowerInvariant();
            reducers.Add(new(function, arguments, name));
            if (reducers.Count > AggregateLimits.Properties) cursor.Fail(PlanBuilder.TooManyProperties);
        }

        _arrangement = null;
        _steps.Add(plan => plan.Group(keys.ConvertAll(PropertyOf), reducers));
    }

    private void Sort()
    {
        if (_arrangement is { Keys.Count: > 0 }) _arrangement = null;
        Arrangement arrangement = Arrange();
        var keys = new ArgumentCursor(cursor.Counted("SORTBY", SearchLimits.ListItems));
        while (keys.HasMore)
        {
            string key = keys.Text("SORTBY");
            if (!key.StartsWith('@')) cursor.Fail($"MISSING ASC or DESC after sort field ({ArgumentCursor.Shown(key)})");
            arrangement.Keys.Add((PropertyOf(key), !keys.Accept("ASC") && keys.Accept("DESC")));
        }

        if (cursor.Accept("MAX") && Size("MAX", 0) is > 0 and int max) arrangement.Count = max;
    }

    private void Limit() => (Arrange().Offset, Arrange().Count) = (Size("LIMIT", 0), Size("LIMIT", 0));

    // As Redis: between two GROUPBY, SORTBY and LIMIT are one step, at the position of the first. Clients send them in either order.
    private Arrangement Arrange()
    {
        if (_arrangement is not null) return _arrangement;
        var arrangement = new Arrangement();
        _steps.Add(plan => plan.Arrange(arrangement));
        return _arrangement = arrangement;
    }

    private void WithCursor()
    {
        Cursor = new(DefaultCursorRows, int.MaxValue);
        while (true)
        {
            if (cursor.Accept("COUNT")) Cursor = Cursor with { Count = Size("COUNT", 1) };
            else if (cursor.Accept("MAXIDLE")) Cursor = Cursor with { MaxIdleMs = Size("MAXIDLE", 1) };
            else return;
        }
    }

    private int Size(string option, int min) => int.CreateSaturating(cursor.Integer(option, min, long.MaxValue));
}
