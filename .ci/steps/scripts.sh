# shellcheck shell=bash disable=SC2154 # .ci/run sets the variables
# The step of .ci/run that lints what is not Go. The versions and settings of the other linters are in .ci/linters.

actionlint=github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
shellcheck_version=0.9.0 # that of Debian 12
unlinted=acc26355 # the files of this commit are not checked

# The workflows, and the new scripts. Tests get no type check.
step_scripts() {
  git cat-file -e "$unlinted^{commit}" || { note "lacks the commit $unlinted; run git fetch --unshallow"; return "$skipped"; }
  local failed=0
  install_linters
  lint_new '\.sh$|\.sbatch$' '^$' shellcheck --external-sources .ci/run || failed=1
  lint_new '\.py$' '^$' ruff check --no-cache --config .ci/linters/ruff.toml || failed=1
  lint_new '\.[cm]?js$' '^$' eslint --config "$out/_linters/eslint.config.mjs" || failed=1
  local tests='(^|/)(tests?/|testdata/|test_|conftest\.py$)|[._]test\.[a-z]+$'
  lint_new '\.py$' "$tests" check_python_types || failed=1
  lint_new '\.[cm]?[jt]s$' "$tests|^\.ci/linters/" check_javascript_types || failed=1
  check_javascript_types "$out/_linters/eslint.config.mjs" || failed=1 # only this copy finds its imports
  go run "$actionlint" .github/workflows/*.yml deploy/sweep/github/*.yml || failed=1
  return "$failed"
}

# install_linters puts the pinned linters on the PATH.
install_linters() {
  local dir=$PWD/$out/_linters # with the underscore, ./... leaves out the Go code in a package of npm
  mkdir -p "$dir"
  cp .ci/linters/* "$dir"
  python3 -c 'import ensurepip' || install python3-venv
  [ -x "$dir/bin/pip" ] || python3 -m venv "$dir"
  "$dir/bin/pip" install -q --disable-pip-version-check --no-compile -r "$dir/requirements.txt"
  command -v npm >/dev/null || install npm
  npm ci --prefix "$dir" --prefer-offline --ignore-scripts --no-audit --no-fund
  [[ $(shellcheck --version 2>&1) == *"version: $shellcheck_version"* ]] || install "shellcheck=$shellcheck_version-*"
  PATH=$dir/bin:$dir/node_modules/.bin:$PATH
}

# lint_new runs a command on the new files whose paths match the first pattern and not the second.
lint_new() {
  local files
  mapfile -d '' files < <(
    { git diff -z --name-only --find-renames --diff-filter=A "$unlinted"; git ls-files -z --others --exclude-standard; } |
      grep -zE "$1" | grep -zvE "$2"
  )
  echo "$3: ${#files[@]} files"
  [ ${#files[@]} = 0 ] || "${@:3}" "${files[@]}"
}

# check_python_types checks one file at a time, because scripts in different folders may have the same name. The
# libraries that examples import are not installed, so their values have any type.
check_python_types() {
  printf '%s\0' "$@" | xargs -0 -n 1 mypy --cache-dir "$out/_linters/mypy" --disallow-untyped-defs --follow-imports silent \
    --ignore-missing-imports --disable-error-code import-untyped
}

check_javascript_types() {
  tsc --noEmit --allowJs --checkJs --strict --skipLibCheck --target es2023 --module nodenext \
    --typeRoots "$out/_linters/node_modules/@types" --types node "$@"
}
