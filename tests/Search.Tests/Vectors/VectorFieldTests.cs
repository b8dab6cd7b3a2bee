using System;
using System.Linq;
using Hexad.Search.Vectors;
using Xunit;

namespace Hexad.Search.Tests;

public sealed class VectorFieldTests
{
    private const string Ten = "*=>[KNN 10 @v $q]";

    public static MatrixTheoryData<string, string> TypesAndMetrics =>
        new(["FLOAT32", "FLOAT64", "FLOAT16", "BFLOAT16", "INT8", "UINT8"], ["L2", "IP", "COSINE"]);

    [Theory]
    [MemberData(nameof(TypesAndMetrics))]
    public void A_flat_field_agrees_with_a_scan_of_the_vectors(string type, string metric)
    {
        using var scene = new VectorScene("FLAT", type, 11, metric);
        for (int i = 0; i < 400; i++) scene.Put(scene.Dice.Next(300), i % 50 == 0 ? new double[11] : scene.Draw());
        for (int i = 0; i < 300; i += 7) scene.Delete(i);
        SearchScope[] halves = [new(null, static key => key[^1] % 2 == 0), new(null, static key => key[^1] % 2 == 1)];
        for (int i = 0; i < 10; i++)
        {
            double[] query = i == 0 ? new double[11] : scene.Draw();
            Assert.Equal(scene.Nearest(query, 10), scene.Find(Ten, query));
            Assert.Equal(scene.Nearest(query, 10), scene.Find(Ten, query, halves));
            Assert.Equal(scene.Nearest(query, 5, upTo: 99), scene.Find("@n:[0 99]=>[KNN 5 @v $q]", query));
            double radius = Math.Abs(scene.DistanceOf(scene.Model.Keys.First(), query));
            Assert.Equal(scene.Model.Keys.Where(n => scene.DistanceOf(n, query) <= radius),
                scene.Find($"@v:[VECTOR_RANGE {radius} $q]", query));
        }
    }

    [Theory]
    [InlineData("HNSW", "L2")]
    [InlineData("HNSW", "IP")]
    [InlineData("HNSW", "COSINE")]
    public void A_graph_finds_nearly_all_of_the_nearest_with_any_filter_and_after_changes(string algorithm, string metric)
    {
        using var scene = new VectorScene(algorithm, "FLOAT32", 16, metric);
        for (int i = 0; i < 3500; i++) scene.Put(i % 3000, scene.Draw());
        for (int i = 0; i < 3000; i += 9) scene.Delete(i);
        foreach (int upTo in (int[])[3000, 1500, 150])
        {
            Assert.InRange(Enumerable.Range(0, 20).Sum(_ =>
            {
                double[] query = scene.Draw();
                int[] found = scene.Find($"@n:[0 {upTo}]=>[KNN 10 @v $q EF_RUNTIME 30]", query);
                Assert.Equal(10, found.Count(number => number <= upTo));
                return found.Intersect(scene.Nearest(query, 10, upTo)).Count();
            }), 190, 200);
        }

        double[] centre = scene.Draw();
        double radius = Math.Max(0, scene.Nearest(centre, 100).Max(number => scene.DistanceOf(number, centre)));
        int[] within = [.. scene.Model.Keys.Where(number => scene.DistanceOf(number, centre) <= radius)];
        int[] inRange = scene.Find($"@v:[VECTOR_RANGE {radius} $q]", centre);
        Assert.Empty(inRange.Except(within));
        Assert.InRange(inRange.Length, within.Length * 0.95, within.Length);
    }

    [Theory]
    [InlineData(1000, 0.001)]
    [InlineData(0, 1e100)]
    [InlineData(0, 1e-100)]
    [InlineData(5, 0)]
    public void Vectors_that_codes_cannot_tell_apart_are_found_exactly(double offset, double scale)
    {
        using var scene = new VectorScene("HNSW", "FLOAT64", 4, "L2");
        double[] Draw() => Array.ConvertAll(scene.Draw(), value => offset + value * scale);
        scene.Put(1000, [double.NaN, 0, 0, 0]);
        scene.Put(1001, [double.PositiveInfinity, 0, 0, 0]);
        for (int i = 0; i < 600; i++) scene.Put(i, Draw());
        foreach (double[] query in (double[][])[Draw(), Draw(), Draw(), scene.Model[1000]])
            Assert.Equal(scene.Nearest(query, 10), scene.Find(Ten, query));
    }

    [Theory]
    [InlineData("FLAT")]
    [InlineData("HNSW")]
    public void A_query_in_slices_finds_what_stays_while_all_else_changes_or_goes(string algorithm)
    {
        const string Wide = "*=>[KNN 200 @v $q HYBRID_POLICY BATCHES]";
        using var scene = new VectorScene(algorithm, "FLOAT32", 64, "L2");
        for (int i = 0; i < 1200; i++) scene.Put(i, scene.Draw());
        int steps = 0;
        int[] found = scene.Find("@n:[0 inf]" + Wide[1..], scene.Model[0], betweenSteps: () =>
        {
            if (steps++ > 40) return;
            for (int i = 0; i < 10; i++) scene.Delete(scene.Dice.Next(1, 1200));
            for (int i = 0; i < 10; i++) scene.Put(scene.Dice.Next(1, 1200), scene.Draw());
        });
        Assert.Equal((0, found.Length, true), (found[0], found.Distinct().Count(), steps > 2));
        Assert.Empty(scene.Find(Wide, scene.Draw(), betweenSteps: () => scene.Model.Keys.ToList().ForEach(scene.Delete)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    public void A_saved_graph_comes_back_also_if_it_changed_meanwhile(int writesPerPart)
    {
        using var scene = new VectorScene("HNSW", "FLOAT32", 16, "COSINE");
        for (int i = 0; i < 1200; i++) scene.Put(i, scene.Draw());
        SearchIndex loaded = scene.Keys.NewIndex();
        var loader = new IndexLoader(loaded);
        using (var saver = new IndexSaver(scene.Keys.Index))
        {
            while (saver.Next() is { } part)
            {
                Assert.True(loader.Add(part));
                for (int i = 0; i < writesPerPart; i++) scene.Delete(scene.Dice.Next(1300));
                for (int i = 0; i < writesPerPart; i++) scene.Put(scene.Dice.Next(1300), scene.Draw());
            }
        }

        Assert.True(loader.Finish());
        double[] query = scene.Draw();
        if (writesPerPart == 0) Assert.Equal(scene.Find(Ten, query), scene.FindIn(loaded, Ten, query));
        Assert.Equal(scene.Keys.Index.Digest(), scene.Keys.Build(loaded).Digest());
        Assert.Equal(scene.Nearest(query, 3), scene.FindIn(loaded, "*=>[KNN 3 @v $q EF_RUNTIME 50]", query));
    }

    [Fact]
    public void A_JSON_document_is_as_near_as_its_nearest_vector_and_a_bad_one_is_a_failure()
    {
        using var keys = new IndexedKeys("ON JSON SCHEMA $.v[*] AS v VECTOR SVS-VAMANA 6 TYPE UINT8 DIM 2 DISTANCE_METRIC L2");
        keys.Write("JSON.SET", "a", "$", """{"v":[[0,0],[97,98],[97,97],"text"]}""");
        keys.Write("JSON.SET", "b", "$", """{"v":[[90,90]]}""");
        keys.Write("JSON.SET", "c", "$", """{"v":[[1,1]]}""");
        foreach (string bad in (string[])["[97]", "[97,256]", "[97,0.5]", "[97,true]", "7"])
            keys.Write("JSON.SET", "d", "$", $$"""{"v":[{{bad}}]}""");
        Assert.Equal(5, keys.Index.Failures.Count);
        Assert.Equal("*5 :2 a *2 d 0 b *2 d 98", keys.Reply("*=>[KNN 2 @v $q AS d]", "PARAMS 2 q aa RETURN 1 d SORTBY d"));
        keys.Write("JSON.SET", "a", "$.v", "[null]");
        Assert.Equal("b c", keys.Find("*=>[KNN 5 @v $q]", "PARAMS 2 q aa"));
    }

    [Theory]
    [InlineData("FLAT 10 TYPE int8 DIM 3 DISTANCE_METRIC ip INITIAL_CAP 5 BLOCK_SIZE 7", null)]
    [InlineData("HNSW 12 TYPE FLOAT16 DIM 3 DISTANCE_METRIC L2 M 2 EF_RUNTIME 5 EPSILON 0.25", null)]
    [InlineData("SVS-VAMANA 10 TYPE FLOAT32 DIM 8 DISTANCE_METRIC COSINE COMPRESSION leanvec4x8 REDUCE 4", null)]
    [InlineData("FLAT 8 TYPE INT8 DIM 3 DISTANCE_METRIC IP M 4", "algorithm FLAT: M")]
    [InlineData("HNSW 6 TYPE INT8 DIM 65537 DISTANCE_METRIC IP", "`DIM`: expected an integer from 1 to 65536")]
    [InlineData("HNSW 4 TYPE INT8 DIM 3", "without specifying DISTANCE_METRIC")]
    [InlineData("HNSW 6 TYPE INT8", "Expected 6 parameters but got 2")]
    [InlineData("IVF 0", "algorithm")]
    public void Options_are_written_as_they_were_read_or_refused_by_name(string text, string? fault)
    {
        (int at, int again) = (0, 0);
        string? error = VectorOptions.Parse(IndexedKeys.Arguments(text), ref at, out VectorOptions? options);
        Assert.Contains(fault ?? "none", error ?? "none");
        if (options is null) return;
        Assert.Null(VectorOptions.Parse(options.ToArguments(), ref again, out VectorOptions? reread));
        Assert.Equal(options, reread);
    }

    [Theory]
    [InlineData(Ten, 3, "blob size (12) does not match")]
    [InlineData("*=>[KNN 1 @v $q EF_RUNTIME 0]", 2, "value was given for `EF_RUNTIME`")]
    [InlineData("*=>[KNN 1 @v $q EPSILON 1]", 2, "option `EPSILON`")]
    public void A_clause_that_does_not_fit_its_field_is_refused(string query, int length, string fault)
    {
        using var scene = new VectorScene("HNSW", "FLOAT32", 2, "L2");
        Assert.Contains(fault, scene.Parse(query, new double[length], out _));
    }
}
