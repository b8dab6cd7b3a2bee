using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Linq;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Search.Vectors;

/// <summary>How a vector field is searched. SVS-VAMANA is served by the graph of HNSW.</summary>
public enum VectorAlgorithm
{
    Flat,
    Hnsw,
    SvsVamana,
}

/// <summary>The type of the components of a vector, with the numbers that dumps use.</summary>
[SuppressMessage("Naming", "CA1720", Justification = "The members are named after their types.")]
public enum VectorElementType
{
    Float32,
    Float64,
    BFloat16,
    Float16,
    Int8,
    UInt8,
}

/// <summary>The distance of two vectors, with the numbers that dumps use.</summary>
public enum VectorMetric
{
    /// <summary>The square of the Euclidean distance.</summary>
    L2,

    /// <summary>One minus the dot product.</summary>
    InnerProduct,

    /// <summary>One minus the cosine.</summary>
    Cosine,
}

/// <summary>What follows VECTOR in a schema: <c>algorithm count name value …</c></summary>
public sealed record VectorOptions
{
    private const string NoCompression = "NO_COMPRESSION", Unknown = "Unknown argument";
    private const int MinTrainingThreshold = 1024;

    public VectorAlgorithm Algorithm { get; init; }

    public VectorElementType ElementType { get; init; }

    public int Dimensions { get; init; }

    public VectorMetric Metric { get; init; }

    /// <summary>The number of links on an upper layer. For SVS-VAMANA, it is GRAPH_MAX_DEGREE: the number on the base layer.</summary>
    public int M { get; init; } = VectorShape.DefaultLinks;

    /// <summary>The number of candidates for the links of a new vector; CONSTRUCTION_WINDOW_SIZE for SVS-VAMANA.</summary>
    public int EfConstruction { get; init; } = 200;

    /// <summary>The number of candidates of a query; SEARCH_WINDOW_SIZE for SVS-VAMANA.</summary>
    public int EfRuntime { get; init; } = 10;

    /// <summary>How far beyond its radius a range query looks, as a fraction of it.</summary>
    public double Epsilon { get; init; } = 0.01;

    /// <summary>This and the following options are only kept: memory grows by the vector, and codes always have 8 bits.</summary>
    public string Compression { get; init; } = NoCompression;

    public int TrainingThreshold { get; init; }

    public int ReducedDimensions { get; init; }

    public int InitialCapacity { get; init; }

    public int BlockSize { get; init; }

    /// <summary>The length of a vector in a hash or a query.</summary>
    public int VectorBytes => Dimensions * ElementType switch
    {
        VectorElementType.Float64 => 8,
        VectorElementType.Float32 => 4,
        VectorElementType.BFloat16 or VectorElementType.Float16 => 2,
        _ => 1,
    };

    private static string[] Algorithms => ["FLAT", "HNSW", "SVS-VAMANA"];

    private static string[] Types => ["FLOAT32", "FLOAT64", "BFLOAT16", "FLOAT16", "INT8", "UINT8"];

    private static string[] Metrics => ["L2", "IP", "COSINE"];

    private static string[] Compressions => [NoCompression, "LVQ4", "LVQ8", "LVQ4x4", "LVQ4x8", "LeanVec4x8", "LeanVec8x8"];

    private string AlgorithmName => Algorithms[(int)Algorithm];

    /// <summary>Reads the options from <paramref name="at"/> on, and moves that past them. Returns the error, if any.</summary>
    public static string? Parse(IReadOnlyList<byte[]> args, ref int at, out VectorOptions? options)
    {
        options = null;
        int algorithm = at < args.Count ? IndexIn(Algorithms, args[at++]) : -1;
        if (algorithm < 0) return "Bad arguments for vector similarity algorithm: " + Unknown;
        if (at >= args.Count || !NumberText.TryInt64(args[at++], out long count) || count < 0)
            return "Bad arguments for vector similarity number of parameters: Could not convert argument to expected type";
        if (count % 2 != 0) return $"Bad number of arguments for vector similarity index: got {count} but expected even number";
        if (count > args.Count - at) return $"Expected {count} parameters but got {args.Count - at}";

        var read = new VectorOptions { Algorithm = (VectorAlgorithm)algorithm };
        if (read.Algorithm == VectorAlgorithm.SvsVamana) read = read with { M = 2 * read.M };
        List<string> missing = ["TYPE", "DIM", "DISTANCE_METRIC"];
        for (long end = at + count; at < end; at += 2)
        {
            string name = LosslessUtf8.GetString(args[at]).ToUpperInvariant();
            if (read.With(name, args[at + 1], out string? fault) is not { } next)
                return $"Bad arguments for algorithm {read.AlgorithmName}: {name}";
            if (fault is not null) return $"Bad arguments for vector similarity {read.AlgorithmName} index `{name}`: {fault}";
            missing.Remove(name);
            read = next;
        }

        if (missing is [string first, ..])
            return $"Missing mandatory parameter: cannot create {read.AlgorithmName} index without specifying {first} argument";
        if (read.TrainingThreshold > 0 && read.Compression == NoCompression)
            return "TRAINING_THRESHOLD is irrelevant when compression was not requested";
        if (read.ReducedDimensions > 0 && !read.Compression.StartsWith("LeanVec", StringComparison.Ordinal))
            return "REDUCE is irrelevant when compression is not of type LeanVec";
        options = read;
        return null;
    }

    /// <summary>The arguments from which <see cref="Parse"/> makes equal options.</summary>
    public List<byte[]> ToArguments()
    {
        List<object> pairs = ["TYPE", Types[(int)ElementType], "DIM", Dimensions, "DISTANCE_METRIC", Metrics[(int)Metric]];
        if (Algorithm == VectorAlgorithm.Hnsw) pairs.AddRange("M", M, "EF_CONSTRUCTION", EfConstruction, "EF_RUNTIME", EfRuntime);
        if (Algorithm == VectorAlgorithm.SvsVamana)
            pairs.AddRange("GRAPH_MAX_DEGREE", M, "CONSTRUCTION_WINDOW_SIZE", EfConstruction, "SEARCH_WINDOW_SIZE", EfRuntime);
        if (Algorithm != VectorAlgorithm.Flat) pairs.AddRange("EPSILON", Epsilon);
        if (Compression != NoCompression) pairs.AddRange("COMPRESSION", Compression);
        if (TrainingThreshold > 0) pairs.AddRange("TRAINING_THRESHOLD", TrainingThreshold);
        if (ReducedDimensions > 0) pairs.AddRange("REDUCE", ReducedDimensions);
        if (InitialCapacity > 0) pairs.AddRange("INITIAL_CAP", InitialCapacity);
        if (BlockSize > 0) pairs.AddRange("BLOCK_SIZE", BlockSize);
        pairs.InsertRange(0, AlgorithmName, pairs.Count);
        return [.. pairs.Select(static item => LosslessUtf8.GetBytes(Convert.ToString(item, CultureInfo.InvariantCulture)!))];
    }

    /// <summary>The pairs of FT.INFO. A value is the text, or else the number.</summary>
    public List<(string Name, string? Text, long Number)> Describe()
    {
        List<(string, string?, long)> pairs =
        [
            ("algorithm", AlgorithmName, 0), ("data_type", Types[(int)ElementType], 0), ("dim", null, Dimensions),
            ("distance_metric", Metrics[(int)Metric], 0),
        ];
        if (Algorithm == VectorAlgorithm.Hnsw) pairs.AddRange(("M", null, M), ("ef_construction", null, EfConstruction));
        if (Algorithm != VectorAlgorithm.SvsVamana) return pairs;
        pairs.AddRange(("graph_max_degree", null, M), ("construction_window_size", null, EfConstruction), ("compression", Compression, 0));
        if (Compression != NoCompression)
            pairs.Add(("training_threshold", null, TrainingThreshold > 0 ? TrainingThreshold : 10 * MinTrainingThreshold));
        if (ReducedDimensions > 0) pairs.Add(("reduced_dim", null, ReducedDimensions));
        return pairs;
    }

    // Null if the algorithm has no such option.
    private VectorOptions? With(string name, byte[] value, out string? fault)
    {
        const VectorAlgorithm Flat = VectorAlgorithm.Flat, Hnsw = VectorAlgorithm.Hnsw, Svs = VectorAlgorithm.SvsVamana;
        fault = null;
        return (name, Algorithm) switch
        {
            ("TYPE", _) => this with { ElementType = (VectorElementType)Choice(Types, value, out fault) },
            ("DIM", _) => this with { Dimensions = Number(value, 1, out fault, VectorShape.MaxDimensions) },
            ("DISTANCE_METRIC", _) => this with { Metric = (VectorMetric)Choice(Metrics, value, out fault) },
            ("INITIAL_CAP", Flat or Hnsw) => this with { InitialCapacity = Number(value, 0, out fault) },
            ("BLOCK_SIZE", Flat) => this with { BlockSize = Number(value, 1, out fault) },
            ("M", Hnsw) or ("GRAPH_MAX_DEGREE", Svs) => this with { M = Number(value, 1, out fault) },
            ("EF_CONSTRUCTION", Hnsw) or ("CONSTRUCTION_WINDOW_SIZE", Svs) => this with { EfConstruction = Number(value, 1, out fault) },
            ("EF_RUNTIME", Hnsw) or ("SEARCH_WINDOW_SIZE", Svs) => this with { EfRuntime = Number(value, 1, out fault) },
            ("EPSILON", Hnsw or Svs) => this with { Epsilon = Fraction(value, out fault) },
            ("COMPRESSION", Svs) => this with { Compression = Compressions[Choice(Compressions, value, out fault)] },
            ("TRAINING_THRESHOLD", Svs) => this with { TrainingThreshold = Number(value, MinTrainingThreshold, out fault) },
            ("REDUCE", Svs) => this with { ReducedDimensions = Number(value, 1, out fault) },
            _ => null,
        };
    }

    private static int Choice(string[] names, byte[] value, out string? fault)
    {
        int index = IndexIn(names, value);
        fault = index < 0 ? $"{Unknown}, expected one of {string.Join(", ", names)}" : null;
        return Math.Max(index, 0);
    }

    private static int Number(byte[] value, int least, out string? fault, int most = int.MaxValue)
    {
        bool isValid = NumberText.TryInt64(value, out long number) && number >= least && number <= most;
        fault = isValid ? null : $"expected an integer from {least} to {most}";
        return (int)number;
    }

    private static double Fraction(byte[] value, out string? fault)
    {
        fault = FloatText.TryParse(value, out double number) && double.IsFinite(number) && number >= 0 ? null : "expected a number from 0";
        return number;
    }

    private static int IndexIn(string[] names, byte[] value) =>
        Array.FindIndex(names, name => System.Text.Ascii.EqualsIgnoreCase(value, name));
}
