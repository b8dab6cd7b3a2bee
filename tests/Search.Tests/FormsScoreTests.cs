using System.Linq;
using Xunit;

namespace Hexad.Search.Tests;

/// <summary>The scorer BM25STD.FORMS.</summary>
public sealed class FormsScoreTests
{
    private const string Forms = "SCORER BM25STD.FORMS";

    [Theory]
    [InlineData("SCHEMA t TEXT")]
    [InlineData("SCHEMA t TEXT WEIGHT 10")]
    [InlineData("SCHEMA t TEXT PHONETIC dm:en")]
    [InlineData("NOOFFSETS SCHEMA t TEXT WEIGHT 7")]
    [InlineData("NOFREQS SCHEMA t TEXT")]
    [InlineData("SCHEMA a TEXT b TEXT c TEXT d TEXT e TEXT f TEXT g TEXT h TEXT t TEXT WEIGHT 12")]
    public void The_spelling_matters_neither_in_the_query_nor_in_the_document(string definition)
    {
        using IndexedKeys keys = With(definition, "run run", "running runs", "run running", "running running", "walk walk");
        double[] scores = [.. "run runs running".Split(' ').SelectMany(word => ScoresOf(keys, word, Forms))];
        Assert.Equal(12, scores.Length);
        Assert.All(scores, score => Assert.Equal(scores[0], score, 1e-9));
    }

    [Theory]
    [InlineData("walk", "")]
    [InlineData("runs", "VERBATIM")]
    [InlineData("\"runs far\"", "")]
    [InlineData("run*", "")]
    [InlineData("far -runs", "")]
    public void A_query_without_other_forms_has_the_default_scores(string query, string options)
    {
        using IndexedKeys keys = With("SCHEMA t TEXT", "runs far", "running walk walk", "walk far far");
        Assert.NotEmpty(ScoresOf(keys, query, options));
        Assert.Equal(ScoresOf(keys, query, options), ScoresOf(keys, query, $"{options} {Forms}"));
    }

    [Fact]
    public void The_weight_of_a_word_is_that_of_all_its_forms()
    {
        using IndexedKeys keys = With("SCHEMA t TEXT", "run", "runs far", "walk");
        Assert.Equal(ScoresOf(keys, "running", Forms).Select(score => 4 * score), ScoresOf(keys, "running=>{$weight: 4}", Forms));
    }

    [Fact]
    public void An_explanation_has_one_line_for_all_forms()
    {
        using IndexedKeys keys = With("SCHEMA t TEXT", "run runs running", "walk");
        Assert.Matches(@"spread 1 \W*1 \W?running: 0.26 from weight 1.00, IDF 0.18, frequency 3, length 3, average length 2.00$",
            keys.Reply("running", $"{Forms} WITHSCORES EXPLAINSCORE NOCONTENT"));
    }

    private static IndexedKeys With(string definition, params string[] texts)
    {
        var keys = new IndexedKeys(definition);
        foreach ((int i, string text) in texts.Index()) keys.Write("HSET", $"d{i}", "t", text);
        return keys;
    }

    private static double[] ScoresOf(IndexedKeys keys, string query, string options) =>
        [.. keys.Search(keys.Request(query, options)).Hits.Select(hit => hit.Score)];
}
