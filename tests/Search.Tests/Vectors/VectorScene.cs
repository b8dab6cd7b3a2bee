using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands.Tests;
using Hexad.Structures;
using Xunit;

namespace Hexad.Search.Tests;

/// <summary>An index of hashes with a vector and their number, and a model that compares a query with every vector.</summary>
internal sealed class VectorScene(string algorithm, string type, int dimensions, string metric) : IDisposable
{
    public IndexedKeys Keys { get; } = new("SCHEMA n NUMERIC v VECTOR "
        + (algorithm == "HNSW" ? "HNSW 8 EF_CONSTRUCTION 60" : algorithm + " 6")
        + $" TYPE {type} DIM {dimensions} DISTANCE_METRIC {metric}");

    public SortedDictionary<int, double[]> Model { get; } = [];

    public Random Dice { get; } = new(7);

    /// <summary>Components that every element type holds exactly, in vectors of very different lengths.</summary>
    public double[] Draw()
    {
        int most = Dice.Next(10, 128);
        return [.. Enumerable.Range(0, dimensions).Select(_ => (double)Dice.Next(type == "UINT8" ? 0 : -most, most))];
    }

    public void Put(int number, double[] vector)
    {
        Keys.Client.Call("HSET", $"{number}", "n", $"{number}", "v", Replies.Latin(BlobOf(Model[number] = vector)));
        Keys.Index.Update(Encoding.ASCII.GetBytes($"{number}"));
    }

    public void Delete(int number)
    {
        Model.Remove(number);
        Keys.Write("DEL", $"{number}");
    }

    public string? Parse(string query, double[] vector, out SearchRequest? request) => SearchRequest.Parse(
        Keys.Index.Definition, Keys.Settings,
        [Encoding.UTF8.GetBytes(query), .. IndexedKeys.Arguments("NOCONTENT LIMIT 0 10000 PARAMS 2 q"), BlobOf(vector)], out request);

    /// <summary>The numbers of the documents found, in ascending order.</summary>
    public int[] Find(string query, double[] vector, SearchScope[]? scopes = null, Action? betweenSteps = null)
    {
        Assert.Null(Parse(query, vector, out SearchRequest? request));
        return [.. IndexedKeys.KeysOf(Keys.Search(request!, scopes, betweenSteps)).Select(int.Parse).Order()];
    }

    public int[] FindIn(SearchIndex index, string query, double[] vector)
    {
        Assert.Null(Parse(query, vector, out SearchRequest? request));
        using var run = new SearchRun(index, request!, SearchScope.All, null);
        SliceBudget budget = SliceBudget.Unlimited;
        Assert.True(run.Step(ref budget));
        return [.. IndexedKeys.KeysOf(IndexedKeys.Merge(request!, run.Result.ToBytes())).Select(int.Parse).Order()];
    }

    public int[] Nearest(double[] vector, int count, int upTo = int.MaxValue) =>
        [.. Model.Keys.Where(number => number <= upTo).OrderBy(number => DistanceOf(number, vector)).Take(count).Order()];

    public double DistanceOf(int number, double[] query)
    {
        (double product, double square, double querySquare, double gap, double[] vector) = (0, 0, 0, 0, Model[number]);
        for (int i = 0; i < dimensions; i++)
        {
            (double a, double b) = (vector[i], query[i]);
            (product, square, querySquare, gap) = (product + a * b, square + a * a, querySquare + b * b, gap + (a - b) * (a - b));
        }

        double distance =
            metric == "L2" ? gap : metric == "IP" || product == 0 ? 1 - product : 1 - product / Math.Sqrt(square * querySquare);
        return double.IsNaN(distance) ? double.PositiveInfinity : type == "FLOAT64" ? distance : (float)distance;
    }

    public void Dispose() => Keys.Dispose();

    private byte[] BlobOf(double[] vector) => [.. vector.SelectMany(value => type switch
    {
        "FLOAT64" => BitConverter.GetBytes(value),
        "FLOAT32" => BitConverter.GetBytes((float)value),
        "FLOAT16" => BitConverter.GetBytes((Half)value),
        "BFLOAT16" => BitConverter.GetBytes((float)value)[2..],
        _ => [(byte)(int)value],
    })];
}
