namespace Hexad.ClusterTool;

/// <summary>Asks the user.</summary>
public static class Question
{
    /// <summary>Asks for a text; null at the end of the input.</summary>
    public static string? Ask(ClusterLog log, string question)
    {
        log.Part(question);
        return log.Console.ReadLine()?.Trim();
    }

    /// <summary>Asks the user to type "yes". Without a terminal, nobody may be there to do so: then the error names the option.</summary>
    public static bool IsAccepted(ClusterLog log, string question) =>
        log.Hold is { } hold ? hold.AwaitConsent(() => AskForYes(log, question)) : AskForYes(log, question);

    private static bool AskForYes(ClusterLog log, string question)
    {
        string? answer = Ask(log, question);
        if (answer is null)
        {
            log.Report.NextCommand = log.Commands.Typed is { } typed ? $"{typed} {log.Option("yes")}" : null;
            log.Refuse($"\n[ERR] Nobody has answered. To accept without a question, add {log.Option("yes")}"
                + (log.Report.NextCommand is { } next ? $":\n{next}" : "."));
        }

        log.Report.WasDeclined = answer != "yes";
        return answer == "yes";
    }
}
