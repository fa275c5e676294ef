namespace Swarm.Model.Templates;

/// <summary>One execution of a template.</summary>
internal sealed class TemplateRun(
    string name,
    object? data,
    IReadOnlyDictionary<string, TemplateFunction> functions,
    IReadOnlyDictionary<string, IReadOnlyList<TemplateNode>> definitions,
    TemplateBudget budget
)
{
    private const int StepsOfCall = 12;

    private readonly BoundedText _output = new();
    private List<(string Name, object? Value)> _variables = [("$", data)];
    private int _depth;

    private enum Flow
    {
        Next,
        Break,
        Continue,
    }

    internal string Execute(IReadOnlyList<TemplateNode> nodes)
    {
        Run(nodes, TemplateValue.Normalize(data));
        return _output.ToString();
    }

    private Flow Run(IReadOnlyList<TemplateNode> nodes, object? dot)
    {
        if (_depth++ > Template.MaxDepth)
        {
            throw new FormatException($"exceeded the maximum depth of {Template.MaxDepth}");
        }

        var outerVariables = _variables.Count;
        var flow = Flow.Next;
        for (var i = 0; i < nodes.Count && flow == Flow.Next; i++)
        {
            try
            {
                flow = Run(nodes[i], dot);
            }
            catch (FormatException e)
            {
                throw new TemplateException(name, nodes[i].Line, e.Message, isExecution: true);
            }
        }

        _depth--;
        _variables.RemoveRange(outerVariables, _variables.Count - outerVariables);
        return flow;
    }

    private Flow Run(TemplateNode node, object? dot)
    {
        budget.Step();
        switch (node)
        {
            case TextNode text:
                Write(text.Text);
                return Flow.Next;
            case ActionNode action:
                var value = Evaluate(action.Pipeline, dot);
                if (action.Pipeline.Variables.Count == 0)
                {
                    budget.Visit(value);
                    Write(TemplateValue.Print(value));
                }

                return Flow.Next;
            case BranchNode branch:
                var outerVariables = _variables.Count;
                var condition = Evaluate(branch.Condition, dot);
                var flow = TemplateValue.IsTrue(condition) ? Run(branch.Then, branch.MovesDot ? condition : dot) : Run(branch.Else, dot);
                _variables.RemoveRange(outerVariables, _variables.Count - outerVariables);
                return flow;
            case RangeNode range:
                return RunRange(range, dot);
            case LoopExitNode exit:
                return exit.IsBreak ? Flow.Break : Flow.Continue;
            case IncludeNode include:
                Include(include, dot);
                return Flow.Next;
            default:
                throw new InvalidOperationException($"unknown node {node.GetType().Name}");
        }
    }

    private void Write(string text)
    {
        _output.Append(text);
        budget.Keep(text);
    }

    private Flow RunRange(RangeNode range, object? dot)
    {
        var variables = range.Pipeline.Variables;
        var list = Evaluate(range.Pipeline with { Variables = [] }, dot);
        if (list is not IReadOnlyList<object?>)
        {
            // A map is sorted first, even if the loop ends after one pass.
            budget.Visit(list);
        }

        var isEmpty = true;
        foreach (var (key, value) in TemplateValue.Entries(list))
        {
            isEmpty = false;
            budget.Step();
            var outerVariables = _variables.Count;
            if (variables.Count > 0)
            {
                SetVariable(variables[^1], value, range.Pipeline.Declares);
            }

            if (variables.Count == 2)
            {
                SetVariable(variables[0], key, range.Pipeline.Declares);
            }

            var flow = Run(range.Body, value);
            _variables.RemoveRange(outerVariables, _variables.Count - outerVariables);
            if (flow == Flow.Break)
            {
                break;
            }
        }

        return isEmpty ? Run(range.Else, dot) : Flow.Next;
    }

    private void Include(IncludeNode include, object? dot)
    {
        budget.Step(StepsOfCall);
        budget.Read(include.Name.Length);
        var nodes = definitions.GetValueOrDefault(include.Name) ?? throw new FormatException($"template \"{include.Name}\" not defined");
        var argument = include.Argument is null ? null : Evaluate(include.Argument, dot);
        var outer = _variables;
        _variables = [("$", argument)];
        Run(nodes, argument);
        _variables = outer;
    }

    private void SetVariable(string variable, object? value, bool declares)
    {
        if (declares)
        {
            _variables.Add((variable, value));
            return;
        }

        _variables[IndexOf(variable)] = (variable, value);
    }

    private int IndexOf(string variable)
    {
        var at = _variables.Count - 1;
        while (at >= 0 && _variables[at].Name != variable)
        {
            at--;
        }

        budget.Read((long)(_variables.Count - at) * (variable.Length + 6));
        if (at < 0)
        {
            throw new FormatException($"undefined variable \"{variable}\"");
        }

        return at;
    }

    private object? Evaluate(Pipeline pipeline, object? dot)
    {
        object? value = null;
        for (var i = 0; i < pipeline.Commands.Count; i++)
        {
            value = Evaluate(pipeline.Commands[i], dot, i > 0, value);
        }

        foreach (var variable in pipeline.Variables)
        {
            SetVariable(variable, value, pipeline.Declares);
        }

        return value;
    }

    /// <param name="hasFinal">Whether the previous command's value is the last argument.</param>
    private object? Evaluate(Command command, object? dot, bool hasFinal, object? final)
    {
        var first = command.Operands[0];
        if (first is FunctionOperand { Name: "and" or "or" } choice)
        {
            return Choose(choice.Name == "or", command, dot, hasFinal, final);
        }

        var target = first is FunctionOperand function
            ? functions.GetValueOrDefault(function.Name) ?? TemplateFunctions.Find(function.Name)
            : Value(first, dot);
        if (target is not TemplateFunction callable)
        {
            return command.Operands.Count == 1 && !hasFinal
                ? target
                : throw new FormatException($"can't give argument to non-function {Describe(first)}");
        }

        var arguments = command.Operands.Skip(1).Select(operand => Argument(operand, dot)).ToList();
        if (hasFinal)
        {
            arguments.Add(final);
        }

        // Conditions and comparisons accept a missing field. Other functions get its zero value, if it has one.
        // Only functions that print see the text of a value with a type of its own.
        var acceptsMissing = first is FunctionOperand { Name: "not" or "eq" or "ne" or "len" or "index" };
        var prints = first is FunctionOperand { Name: "print" or "printf" or "println" };
        for (var i = 0; i < arguments.Count; i++)
        {
            arguments[i] = arguments[i] switch
            {
                TemplateValue.Missing missing when missing.HasZero || !acceptsMissing => missing.Value,
                TemplateScalar scalar when !prints => scalar.Value,
                var argument => argument,
            };
        }

        if (arguments.Sum(argument => (long)((argument as string)?.Length ?? 0)) > Template.MaxLength)
        {
            throw new FormatException($"the arguments are too large: the limit is {Template.MaxLength} characters");
        }

        // A loop over a list may look up its items by number without paying for the whole list each time.
        var looksUp = first is FunctionOperand { Name: "not" or "len" or "index" };
        foreach (var argument in arguments)
        {
            if (looksUp && argument is not string)
            {
                budget.Search(argument);
            }
            else
            {
                budget.Visit(argument);
            }
        }

        return Call(callable, arguments);
    }

    private object? Call(TemplateFunction function, IReadOnlyList<object?> arguments)
    {
        budget.Step(StepsOfCall);
        var result = TemplateValue.Normalize(function(arguments));
        if (result is string { Length: > Template.MaxLength })
        {
            throw new FormatException($"the result is longer than {Template.MaxLength} characters");
        }

        budget.Keep(result);
        return result;
    }

    /// <summary>
    /// Evaluates `and` or `or`: returns the first false or true argument respectively, or else the last one. The
    /// remaining arguments are not evaluated.
    /// </summary>
    private object? Choose(bool untilTrue, Command command, object? dot, bool hasFinal, object? final)
    {
        budget.Step();
        object? value = null;
        foreach (var operand in command.Operands.Skip(1))
        {
            value = Argument(operand, dot);
            if (TemplateValue.IsTrue(value) == untilTrue)
            {
                return value;
            }
        }

        return hasFinal ? final
            : command.Operands.Count > 1 ? value
            : throw new FormatException($"wrong number of args for {(untilTrue ? "or" : "and")}: want at least 1 got 0");
    }

    /// <summary>Evaluates an argument. A function or method without arguments of its own is called.</summary>
    private object? Argument(Operand operand, object? dot) =>
        operand is FunctionOperand function
            ? Evaluate(new Command([function], operand.Line), dot, hasFinal: false, null)
            : Value(operand, dot) switch
            {
                TemplateFunction method => Call(method, []),
                var value => value,
            };

    private object? Value(Operand operand, object? dot)
    {
        budget.Step();
        var value = operand switch
        {
            DotOperand => dot,
            LiteralOperand literal => literal.Value,
            PipelineOperand nested => Evaluate(nested.Pipeline, dot),
            VariableOperand variable => TemplateValue.Normalize(_variables[IndexOf(variable.Name)].Value),
            _ => throw new InvalidOperationException($"unknown operand {operand.GetType().Name}"),
        };
        var parent = "";
        foreach (var field in operand.Fields)
        {
            budget.Search(value);
            value = TemplateValue.Field(value is TemplateFunction method ? Call(method, []) : value, field, parent);
            budget.Step();
            budget.Read(field.Length + ((value as string)?.Length ?? 0));
            parent = field;
        }

        return value;
    }

    private static string Describe(Operand operand) =>
        operand switch
        {
            LiteralOperand literal => TemplateValue.Print(literal.Value),
            VariableOperand variable => variable.Name,
            _ => "." + string.Join('.', operand.Fields),
        };
}
